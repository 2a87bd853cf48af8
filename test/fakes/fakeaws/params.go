package fakeaws

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// params holds the parameters of a request in the flat form of the query protocols, such as Tags.member.1.Key for Auto
// Scaling and Tag.1.Key for EC2. The path parameters of EKS and the members of JSON requests are converted to the same
// form.
type params map[string]string

// readParams reads the parameters of a request. AWS JSON names the operation in a header.
func readParams(r *http.Request) (params, error) {
	_, operation, isJSON := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	if !isJSON {
		err := r.ParseForm()
		return newParams(r.Form), err
	}
	var body map[string]any
	decoder := json.NewDecoder(r.Body)
	decoder.UseNumber()
	if err := decoder.Decode(&body); err != nil {
		return nil, err
	}
	p := params{}
	p.flatten("", body)
	p["Action"] = operation
	return p, nil
}

// flatten adds the members of a JSON value, whose path is prefix.
func (p params) flatten(prefix string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for key, member := range value {
			p.flatten(strings.TrimPrefix(prefix+"."+key, "."), member)
		}
	case []any:
		for i, item := range value {
			p.flatten(prefix+"."+strconv.Itoa(i+1), item)
		}
	default:
		p[prefix] = fmt.Sprint(value)
	}
}

func newParams(form url.Values) params {
	p := params{}
	for key, values := range form {
		if len(values) > 0 {
			// One of the two query protocols writes member between a list and its index.
			p[strings.ReplaceAll(key, ".member.", ".")] = values[0]
		}
	}
	return p
}

// list reads the strings of a list.
func (p params) list(name string) []string {
	var out []string
	for n := 1; ; n++ {
		value, ok := p[name+"."+strconv.Itoa(n)]
		if !ok {
			return out
		}
		out = append(out, value)
	}
}

// each reads the structures of a list.
func (p params) each(name string) []params {
	var out []params
	for n := 1; ; n++ {
		prefix := name + "." + strconv.Itoa(n) + "."
		item := params{}
		for key, value := range p {
			if rest, ok := strings.CutPrefix(key, prefix); ok {
				item[rest] = value
			}
		}
		if len(item) == 0 {
			return out
		}
		out = append(out, item)
	}
}

// number reads an integer, and returns fallback if the parameter is missing.
func (p params) number(name string, fallback int) (int, error) {
	text, ok := p[name]
	if !ok {
		return fallback, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0, invalid("%s must be a number, not %q", name, text)
	}
	return n, nil
}

// flag reads a boolean that must be there.
func (p params) flag(name string) (bool, error) {
	b, err := strconv.ParseBool(p[name])
	if err != nil {
		return false, invalid("%s must be true or false, not %q", name, p[name])
	}
	return b, nil
}

// required reads a parameter that must not be empty.
func (p params) required(name string) (string, error) {
	if p[name] == "" {
		return "", invalid("%s must not be empty", name)
	}
	return p[name], nil
}

// flat returns the parameters in the form in which calls are recorded. A list of strings becomes one entry that keeps
// their order.
func (p params) flat() map[string][]string {
	out := map[string][]string{}
	for key, value := range p {
		if key == "Action" || key == "Version" {
			continue
		}
		name, index := listIndex(key)
		switch index {
		case 0:
			out[key] = []string{value}
		case 1:
			out[name] = p.list(name)
		}
	}
	return out
}

// listIndex splits a key such as InstanceIds.2 into its name and index. A key without an index has the index 0.
func listIndex(key string) (string, int) {
	dot := strings.LastIndexByte(key, '.')
	if dot < 0 {
		return key, 0
	}
	index, err := strconv.Atoi(key[dot+1:])
	if err != nil {
		return key, 0
	}
	return key[:dot], index
}

// wireTime writes times as the query protocols do.
func wireTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}

// tags reads a list of EC2 tags.
func (p params) tags() map[string]string {
	tags := map[string]string{}
	for _, t := range p.each("Tag") {
		tags[t["Key"]] = t["Value"]
	}
	return tags
}
