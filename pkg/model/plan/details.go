package plan

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
)

// Details is the table behind a status. It lists the nodes and node groups that were considered for a pod, and what keeps the pod off
// each of them. Equal nodes share one line, and the number of lines is limited, so that the table fits into an annotation.
type Details struct {
	At         time.Time       `json:"at"`
	Request    string          `json:"request"` // This is the request of one pod.
	Nodes      []NodeLine      `json:"nodes,omitempty"`
	NodeGroups []NodeGroupLine `json:"nodeGroups,omitempty"`
}

// podDetails is written on a pod whose status is only in its condition, which has no place for the background.
type podDetails struct {
	*Details

	Background message.Text `json:"background,omitzero"`
}

// NodeLine describes nodes that have the same GPUs and the same obstacle.
type NodeLine struct {
	Count    int          `json:"count"`
	Example  message.Text `json:"example,omitzero"` // It names one of the nodes, and is empty in the line that sums up the rest.
	FreeGPUs string       `json:"freeGPUs,omitempty"`
	GPUs     string       `json:"gpus,omitempty"`
	Obstacle message.Text `json:"obstacle"`
}

// NodeGroupLine describes a node group, and says why none of its nodes are bought.
type NodeGroupLine struct {
	Name     string       `json:"name"`
	GPUs     string       `json:"gpus,omitempty"`  // This is the number of GPUs on one node.
	Price    string       `json:"price,omitempty"` // This is the hourly price of one node.
	Obstacle message.Text `json:"obstacle"`
}

// Text returns the table as it is written on the owner, or "" if d is nil.
func (d *Details) Text() string {
	if d == nil {
		return ""
	}
	return podDetails{Details: d}.text()
}

// PodDetailsText returns the table and the background as they are written on a pod, or "" if the status has neither.
func (s *Status) PodDetailsText() string {
	if s.Details == nil && s.Background.IsZero() {
		return ""
	}
	return podDetails{s.Details, s.Background}.text()
}

// ReadPodDetails sets the table and the background from what PodDetailsText wrote.
func (s *Status) ReadPodDetails(text string) error {
	d, err := parseDetails(text)
	s.Details, s.Background = d.Details, d.Background
	return err
}

func (d podDetails) text() string {
	text, err := json.Marshal(d)
	if err != nil { // This cannot happen with strings and numbers.
		return ""
	}
	return string(text)
}

// ParseDetails reads what Text wrote.
func ParseDetails(text string) (*Details, error) {
	d, err := parseDetails(text)
	return d.Details, err
}

func parseDetails(text string) (d podDetails, _ error) {
	if text == "" {
		return d, nil
	}
	if err := json.Unmarshal([]byte(text), &d); err != nil {
		return podDetails{}, fmt.Errorf("parse details of a status: %w", err)
	}
	return d, nil
}
