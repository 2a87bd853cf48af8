// Package scrape reads selected gauges and counters from an endpoint in the text format of Prometheus. The endpoint belongs to
// another program, so the time and the memory that an answer can take are limited.
package scrape

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/capmgr/capmgr/pkg/util/guard"
)

const (
	maxLineBytes   = 64 << 10
	maxHeaderBytes = 64 << 10
	// maxLabels limits the labels of one sample, because a parsed label takes many times the memory of its text.
	maxLabels = 64
)

// Limits bound one scrape. All of them must be set.
type Limits struct {
	// Timeout applies to the whole request, including the body of the answer.
	Timeout time.Duration
	// MaxBytes applies to the whole answer after decompression, including the metrics that are not wanted.
	MaxBytes int64
	// MaxSamples applies to the samples of the wanted metrics.
	MaxSamples int
}

// Sample is the current value of one series.
type Sample struct {
	Name   string
	Labels map[string]string
	// Value may be NaN or infinite, as the format allows.
	Value float64
}

// direct uses no proxy and follows no redirect, so that the answer comes from the address that the caller has chosen to trust.
var direct = &http.Client{
	Transport:     &http.Transport{DisableKeepAlives: true, MaxResponseHeaderBytes: maxHeaderBytes},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// Get returns the samples of the named metrics, in the order of the answer. It returns no samples together with an error,
// because a part of an answer would look as if the other series did not exist.
func Get(ctx context.Context, url string, limits Limits, names ...string) ([]Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, limits.Timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	request.Header.Set("Accept", "text/plain; version=0.0.4")
	response, err := direct.Do(request)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("read metrics from %s: the answer has the status %d", url, response.StatusCode)
	}
	samples, err := Parse(response.Body, limits, names...)
	if err != nil {
		return nil, fmt.Errorf("read metrics from %s: %w", url, err)
	}
	return samples, nil
}

// Parse is like Get, for an answer that the caller has requested. It does not apply the timeout.
func Parse(answer io.Reader, limits Limits, names ...string) (samples []Sample, err error) {
	limited := &io.LimitedReader{R: answer, N: limits.MaxBytes + 1}
	lines := bufio.NewReaderSize(limited, maxLineBytes)
	parser := expfmt.NewTextParser(model.UTF8Validation)
	for number := 1; ; number++ {
		line, err := lines.ReadSlice('\n')
		switch {
		case limited.N == 0:
			return nil, fmt.Errorf("the answer is larger than %d bytes", limits.MaxBytes)
		case errors.Is(err, io.EOF) && len(line) == 0:
			return samples, nil
		case errors.Is(err, io.EOF):
			return nil, fmt.Errorf("the answer ends in the middle of line %d", number)
		case errors.Is(err, bufio.ErrBufferFull):
			return nil, fmt.Errorf("line %d is longer than %d bytes", number, maxLineBytes)
		case err != nil:
			return nil, err
		}
		// The parser keeps all that it reads in memory, so it gets only the wanted lines.
		name := metricName(line)
		if !slices.Contains(names, name) {
			continue
		}
		if len(samples) == limits.MaxSamples {
			return nil, fmt.Errorf("the answer has more than %d samples", limits.MaxSamples)
		}
		sample, err := guard.Get("parse a metric", func() (Sample, error) { return parseLine(&parser, name, line) })
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		samples = append(samples, sample)
	}
}

// metricName returns the first word of a line that ends with a line break.
func metricName(line []byte) string {
	line = bytes.TrimLeft(line, " \t")
	return string(line[:bytes.IndexAny(line, "{ \t\n")])
}

func parseLine(parser *expfmt.TextParser, name string, line []byte) (Sample, error) {
	families, err := parser.TextToMetricFamilies(bytes.NewReader(line))
	metrics := families[name].GetMetric()
	if err != nil || len(metrics) != 1 { // The parser's error is left out, because it quotes the answer at any length.
		return Sample{}, fmt.Errorf("the sample of %s is malformed", name)
	}
	labels := metrics[0].GetLabel()
	if len(labels) > maxLabels {
		return Sample{}, fmt.Errorf("the sample of %s has more than %d labels", name, maxLabels)
	}
	sample := Sample{Name: name, Labels: make(map[string]string, len(labels)), Value: metrics[0].GetUntyped().GetValue()}
	for _, label := range labels {
		sample.Labels[label.GetName()] = label.GetValue()
	}
	return sample, nil
}
