// Package decision measures the processor time of decisions on generated clusters.
package decision
