package decode

import (
	"fmt"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

var (
	withThousands    = regexp.MustCompile(`^[1-9]\d{0,2}(,\d{3})+(\.\d+)?[a-zA-Z]*$`)
	withDecimalComma = regexp.MustCompile(`^\d+,\d+[a-zA-Z]*$`)
)

// CommaAdvice says how to correct a number that contains a comma. It returns "" for any other text. Removing a decimal comma
// would multiply a budget, so that case gets different advice.
func CommaAdvice(text string) string {
	switch {
	case withThousands.MatchString(text):
		return "remove the comma, as in " + strings.ReplaceAll(text, ",", "")
	case withDecimalComma.MatchString(text):
		return "use a decimal point, as in " + strings.Replace(text, ",", ".", 1)
	}
	return ""
}

// checkCommas returns an error for a number with a comma between braces. YAML reads {cost: 5,000} as the value 5 and a second key
// 000, so any later error would be about a key that the user has not written.
func checkCommas(n *yaml.Node) error {
	for k := 0; n.Kind == yaml.MappingNode && k+1 < len(n.Content); k += 2 {
		key, value := n.Content[k], n.Content[k+1]
		text := rejoin(value, n.Content[k+2:])
		if advice := CommaAdvice(text); advice != "" && text != value.Value {
			return fmt.Errorf("line %d: %s: must not have a comma; %s", value.Line, key.Value, advice)
		}
	}
	for _, child := range n.Content {
		if err := checkCommas(child); err != nil {
			return err
		}
	}
	return nil
}

// rejoin returns a value together with the keys that follow it after nothing but a comma, and that have no values of their own.
func rejoin(value *yaml.Node, rest []*yaml.Node) string {
	if value.Tag == "!!null" {
		return ""
	}
	parts := []string{value.Value}
	for last := value; len(rest) >= 2; last, rest = rest[0], rest[2:] {
		if rest[0].Line != last.Line || rest[0].Column != last.Column+len(last.Value)+1 || rest[1].Tag != "!!null" {
			break
		}
		parts = append(parts, rest[0].Value)
	}
	return strings.Join(parts, ",")
}
