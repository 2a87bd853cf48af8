// Package svg builds the SVG elements for charts in web pages.
package svg

import (
	"fmt"
	"maps"
	"slices"

	g "maragu.dev/gomponents"
)

// Attrs are the attributes of an element. Floating-point numbers get one decimal, and empty strings are left out.
type Attrs map[string]any

// El returns an SVG element. Its attributes are sorted, so that the output is deterministic.
func El(name string, attrs Attrs, children ...g.Node) g.Node {
	var all g.Group
	for _, key := range slices.Sorted(maps.Keys(attrs)) {
		value := fmt.Sprint(attrs[key])
		if number, ok := attrs[key].(float64); ok {
			value = fmt.Sprintf("%.1f", number)
		}
		all = append(all, g.If(value != "", g.Attr(key, value)))
	}
	return g.El(name, append(all, children...)...)
}

// Text returns a label.
func Text(text string, attrs Attrs) g.Node { return El("text", attrs, g.Text(text)) }

// Percent formats a position relative to the size of the picture.
func Percent(v float64) string { return fmt.Sprintf("%.2f%%", v) }
