// Package decode reads handwritten YAML into Go values, and reports all mistakes in a document at once.
package decode

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/capmgr/capmgr/api/spelling"
)

// Decoder decodes one document. Unlike encoding/json, it continues after an error and reports the path of each invalid
// field, including indexes.
type Decoder struct {
	Errors   field.ErrorList
	Warnings []string

	paths map[string]bool // paths has the fields that already have an error.
}

// Decode decodes the fields of a document into a struct or a map. It collects the errors of individual fields in Errors.
func (d *Decoder) Decode(fields map[string]any, into any) {
	d.value(fields, reflect.ValueOf(into).Elem(), nil)
}

// value decodes one YAML value into out. If the value is invalid, out is left unchanged.
func (d *Decoder) value(in any, out reflect.Value, path *field.Path) {
	if in == nil {
		return
	}
	if out.Kind() == reflect.Pointer {
		element := reflect.New(out.Type().Elem())
		d.value(in, element.Elem(), path)
		if len(d.paths) == 0 || !d.Reported(path.String()) {
			out.Set(element)
		}
		return
	}
	if _, ok := reflect.TypeAssert[json.Unmarshaler](out.Addr()); ok {
		d.scalar(in, out, path)
		return
	}
	switch out.Kind() {
	case reflect.Struct:
		if fields, ok := in.(map[string]any); ok {
			d.object(fields, out, path)
			return
		}
		d.wrongType(in, "an object with the fields "+strings.Join(fieldNames(out.Type()), ", "), path)
	case reflect.Map:
		if entries, ok := in.(map[string]any); ok {
			d.entries(entries, out, path)
			return
		}
		d.wrongType(in, "an object with names as keys", path)
	case reflect.Slice:
		if items, ok := in.([]any); ok {
			out.Set(reflect.MakeSlice(out.Type(), len(items), len(items)))
			for i, item := range items {
				d.value(item, out.Index(i), path.Index(i))
			}
			return
		}
		d.wrongType(in, "a list", path)
	default:
		d.scalar(in, out, path)
	}
}

// object decodes the fields of a struct.
func (d *Decoder) object(in map[string]any, out reflect.Value, path *field.Path) {
	known := jsonFields(out.Type())
	for _, name := range slices.Sorted(maps.Keys(in)) {
		f, ok := known[name]
		if !ok {
			d.unknownField(name, fieldNames(out.Type()), path)
			continue
		}
		d.value(in[name], out.FieldByIndex(f.Index), path.Child(name))
	}
}

func (d *Decoder) unknownField(name string, known []string, path *field.Path) {
	near := spelling.Nearest(name, known)
	if near == "" {
		d.report(path.Child(name), "unknown field; known fields: "+strings.Join(known, ", "))
		return
	}
	d.report(path.Child(name), "unknown field; did you mean "+near+"?")
	// Do not also report the field that the user meant as missing.
	d.markReported(path.Child(near))
}

// entries decodes a map whose keys are names, such as those of queues.
func (d *Decoder) entries(in map[string]any, out reflect.Value, path *field.Path) {
	out.Set(reflect.MakeMapWithSize(out.Type(), len(in)))
	for _, key := range slices.Sorted(maps.Keys(in)) {
		entry := reflect.New(out.Type().Elem()).Elem()
		d.value(in[key], entry, path.Child(key))
		out.SetMapIndex(reflect.ValueOf(key).Convert(out.Type().Key()), entry)
	}
}

// booleans lists the extra boolean words of YAML 1.1, the version that kubectl and Helm use.
var booleans = map[string]bool{"yes": true, "on": true, "no": false, "off": false}

// scalar decodes a string, boolean, number, or a type that decodes itself.
func (d *Decoder) scalar(in any, out reflect.Value, path *field.Path) {
	if _, ok := in.(time.Time); ok {
		d.report(path, "must not be a date; add quotes if it is a string")
		return
	}
	if word, ok := in.(string); ok && out.Kind() == reflect.Bool {
		if value, ok := booleans[strings.ToLower(word)]; ok {
			in = value
		}
	}
	if text, ok := in.(string); ok && out.Type() == reflect.TypeFor[metav1.Duration]() {
		if duration, err := Duration(text); err == nil {
			in = duration.String() // metav1.Duration cannot parse days.
		}
	}
	data, err := json.Marshal(in)
	if err == nil {
		decoded := reflect.New(out.Type())
		err = json.Unmarshal(data, decoded.Interface())
		if err == nil {
			out.Set(decoded.Elem())
			return
		}
	}
	switch out.Interface().(type) {
	case metav1.Duration:
		d.wrongType(in, "a duration with a unit, such as 30s, 1h30m or 2d", path)
		return
	case resource.Quantity:
		d.wrongType(in, "a quantity, such as 4, 3920m or 14162Mi", path)
		return
	}
	switch out.Kind() {
	case reflect.String:
		d.wrongType(in, "a string; add quotes", path)
	case reflect.Bool:
		d.wrongType(in, "true or false", path)
	case reflect.Float64:
		d.wrongType(in, "a number without quotes", path)
	case reflect.Int32:
		d.wrongType(in, "an integer with at most 32 bits, without quotes", path)
	default:
		d.report(path, err.Error())
	}
}

func (d *Decoder) wrongType(in any, want string, path *field.Path) {
	got := fmt.Sprintf("%v", in)
	switch in := in.(type) {
	case map[string]any:
		got = "an object"
	case map[any]any:
		got = "an object with keys that are not strings; add quotes to the keys"
	case []any:
		got = "a list"
	case string:
		got = fmt.Sprintf("%q", in)
		if advice := CommaAdvice(in); advice != "" {
			got += "; " + advice
		}
	}
	d.report(path, "must be "+want+"; got "+got)
}

func (d *Decoder) report(path *field.Path, message string) {
	d.Errors = append(d.Errors, field.Invalid(path, field.OmitValueType{}, message))
	d.markReported(path)
}

func (d *Decoder) markReported(path *field.Path) {
	if d.paths == nil {
		d.paths = map[string]bool{}
	}
	d.paths[path.String()] = true
}

// Reported reports whether an error was already recorded for a field, or for an object that contains the field.
func (d *Decoder) Reported(path string) bool {
	for end := len(path); end >= 0; end = strings.LastIndexAny(path[:end], ".[") {
		if d.paths[path[:end]] {
			return true
		}
	}
	return false
}

// jsonFields returns the fields of a struct by their JSON names.
func jsonFields(t reflect.Type) map[string]reflect.StructField {
	fields := map[string]reflect.StructField{}
	for _, f := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
			fields[name] = f
		}
	}
	return fields
}

// fieldNames returns the names of the fields of a struct.
func fieldNames(t reflect.Type) []string {
	return slices.Sorted(maps.Keys(jsonFields(t)))
}
