package plan

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
)

// Details is the table behind a status: the nodes and node groups that were considered for a pod, and what keeps it
// from each of them. Equal nodes are one line, and the number of lines is limited, so that it fits into an annotation.
type Details struct {
	At         time.Time       `json:"at"`
	Request    string          `json:"request"` // of one pod
	Nodes      []NodeLine      `json:"nodes,omitempty"`
	NodeGroups []NodeGroupLine `json:"nodeGroups,omitempty"`
}

// NodeLine is nodes with the same GPUs and the same obstacle.
type NodeLine struct {
	Count    int          `json:"count"`
	Example  message.Text `json:"example,omitzero"` // one of them; empty in the line that sums up all further nodes
	FreeGPUs string       `json:"freeGPUs,omitempty"`
	GPUs     string       `json:"gpus,omitempty"`
	Obstacle message.Text `json:"obstacle"`
}

// NodeGroupLine is a node group, and why no nodes of it are bought.
type NodeGroupLine struct {
	Name     string       `json:"name"`
	GPUs     string       `json:"gpus,omitempty"`  // of one node
	Price    string       `json:"price,omitempty"` // of one node, per hour
	Obstacle message.Text `json:"obstacle"`
}

// Text is the table as it is written on the owner; "" for nil.
func (d *Details) Text() string {
	if d == nil {
		return ""
	}
	text, err := json.Marshal(d)
	if err != nil { // strings and numbers only: cannot happen
		return ""
	}
	return string(text)
}

// ParseDetails reads what Text wrote.
func ParseDetails(text string) (*Details, error) {
	if text == "" {
		return nil, nil
	}
	d := &Details{}
	if err := json.Unmarshal([]byte(text), d); err != nil {
		return nil, fmt.Errorf("parse details of a status: %w", err)
	}
	return d, nil
}
