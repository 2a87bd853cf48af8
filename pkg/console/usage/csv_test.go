package usage

import "testing"

func TestNamesStayTextInSpreadsheets(t *testing.T) {
	for name, want := range map[string]string{
		"vision": "vision", "marketing-1": "marketing-1", "(other)": "(other)", "": "",
		"=1+1": "'=1+1", "+1": "'+1", "-1": "'-1", "@a": "'@a", "\t=1": `'\t=1`, "\r=1": `'\r=1`, "a;=1": `a\x3b=1`,
		"007": "'007", "1e5": "'1e5", "(5)": "'(5)", "true": "'true", "mar-1": "'mar-1", "sept2": "'sept2",
		" =1": "' =1", //nolint:gocritic // Spreadsheets skip the space before a formula.
	} {
		if got := csvText(name); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}
