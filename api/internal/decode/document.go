package decode

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ErrNoFields is returned for a document that is not an object.
var ErrNoFields = errors.New("the file is empty or has no fields")

// Document decodes the only YAML document in data into a struct. It returns syntax errors, and collects the errors of
// individual fields in Errors.
func (d *Decoder) Document(data []byte, into any) error {
	node, err := onlyDocument(data)
	if err != nil {
		return err
	}
	if err := checkCommas(node); err != nil {
		return err
	}
	if err := splitLargeMappings(node); err != nil {
		return err
	}
	var document any
	if err := node.Decode(&document); err != nil {
		return syntaxError(err)
	}
	fields, ok := document.(map[string]any)
	if !ok {
		return ErrNoFields
	}
	d.warnAboutOctals(node)
	d.object(fields, reflect.ValueOf(into).Elem(), nil)
	return nil
}

// onlyDocument returns the single document in data. It skips empty documents, such as the one after a trailing
// separator.
func onlyDocument(data []byte) (found *yaml.Node, err error) {
	documents := yaml.NewDecoder(bytes.NewReader(data))
	for {
		next := &yaml.Node{}
		switch err := documents.Decode(next); {
		case errors.Is(err, io.EOF) && found == nil:
			return nil, ErrNoFields
		case errors.Is(err, io.EOF):
			return found, nil
		case err != nil:
			return nil, syntaxError(err)
		case len(next.Content) == 0 || next.Content[0].Tag == "!!null":
		case found != nil:
			return nil, fmt.Errorf("line %d: only one YAML document is allowed; remove the others", next.Line)
		default:
			found = next
		}
	}
}

// octal matches numbers that have a different value because of their leading zero.
var octal = regexp.MustCompile(`^0+[1-7][0-7]+$`)

func (d *Decoder) warnAboutOctals(n *yaml.Node) {
	if n.Tag == "!!int" && octal.MatchString(n.Value) {
		d.Warnings = append(d.Warnings,
			fmt.Sprintf("line %d: %s is an octal number in YAML; remove the leading zero", n.Line, n.Value))
	}
	for _, child := range n.Content {
		d.warnAboutOctals(child)
	}
}

// syntaxError formats the errors of the YAML parser, one per line. Each of them includes its line number in the file.
func syntaxError(err error) error {
	if e := (*yaml.TypeError)(nil); errors.As(err, &e) {
		return errors.New(strings.Join(e.Errors, "\n"))
	}
	return err
}
