package replay

import (
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/spelling"
)

// table reads the rows of a trace.
type table struct {
	header     []string // The names are in lower case.
	headerLine int
	rows       *csv.Reader

	isFromSlurm bool
	notRun      []int // These are the lines of Slurm jobs that have not run. They are not among the rows.

	row  []string
	line int // This is the line of row in the file.
}

// openTable finds the header and its separator.
func openTable(text string) (*table, error) {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	if strings.TrimSpace(text) == "" {
		return nil, errors.New("the trace is empty")
	}
	nearest, leastMissing := 1, requiredColumns
	for number := 1; number <= maxTitleLines+1 && text != ""; number++ {
		line, rest, _ := strings.Cut(text, "\n")
		if isSacctHeader(line) {
			return openSacct(line, number, rest)
		}
		for _, separator := range ",;\t|" {
			header, _ := readCells(newCSVReader(strings.ToLower(line), separator)) // A title need not be valid CSV.
			missing := slices.DeleteFunc(slices.Clone(requiredColumns), func(name string) bool {
				return slices.Contains(header, name)
			})
			if len(missing) == 0 {
				t := &table{header: header, headerLine: number, rows: newCSVReader(rest, separator)}
				return t, t.checkHeader()
			}
			if len(missing) < len(leastMissing) {
				nearest, leastMissing = number, missing
			}
		}
		text = rest
	}
	return nil, fmt.Errorf("line %d: column %s is missing; a trace is CSV with the columns %s, and optionally %s",
		nearest, leastMissing[0], strings.Join(requiredColumns, ", "), strings.Join(optionalColumns, ", "))
}

func (t *table) checkHeader() error {
	for _, name := range slices.Concat(requiredColumns, optionalColumns) {
		if k := slices.Index(t.header, name); slices.Contains(t.header[k+1:], name) {
			return fmt.Errorf("line %d: there are two columns %s; remove one", t.headerLine, name)
		}
	}
	return nil
}

// headerWarnings returns a warning for each ignored column that looks like a misspelling of a missing optional column.
func (t *table) headerWarnings() (warnings []string) {
	// The name vc is so short that unrelated names, such as dc, would count as misspellings.
	absent := slices.DeleteFunc(slices.Clone(optionalColumns), func(name string) bool { return name == "vc" || slices.Contains(t.header, name) })
	for _, name := range t.header {
		if suggestion := spelling.Suggestion(name, absent); suggestion != "" {
			warnings = append(warnings, fmt.Sprintf("line %d: the column %q is ignored%s", t.headerLine, name, suggestion))
		}
	}
	return warnings
}

func newCSVReader(text string, separator rune) *csv.Reader {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

// readCells returns the cells of the next line, without surrounding spaces and without trailing empty cells.
func readCells(r *csv.Reader) ([]string, error) {
	cells, err := r.Read()
	length := 0
	for k := range cells {
		cells[k] = strings.TrimSpace(cells[k])
		if cells[k] != "" {
			length = k + 1
		}
	}
	return cells[:length], err
}

// next reads the next row that is neither empty nor a comment. It returns io.EOF after the last one.
func (t *table) next() error {
	for {
		row, err := readCells(t.rows)
		if invalid := (*csv.ParseError)(nil); errors.As(err, &invalid) {
			t.line = t.headerLine + invalid.StartLine
			return invalid.Err
		}
		if err != nil {
			return err
		}
		line, _ := t.rows.FieldPos(0)
		t.row, t.line = row, t.headerLine+line
		switch {
		case len(row) == 0, len(row) == 1 && strings.HasPrefix(row[0], "#"):
		case len(row) > len(t.header):
			return fmt.Errorf("has %d cells, and the header %d; put cells that contain %q in quotes",
				len(row), len(t.header), t.rows.Comma)
		default:
			return nil
		}
	}
}

// noValue matches what exports write instead of an empty cell.
var noValue = regexp.MustCompile(`(?i)^(#?n/?a|nan|null|none)$`)

// cell returns a cell of the current row, or "" if the table or the row lacks the column. A word such as N/A counts as empty only for
// the GPUs and their model, because it could be the name of a job or a queue.
func (t *table) cell(column string) string {
	k := slices.Index(t.header, column)
	if k < 0 || k >= len(t.row) || (column == "gpus" || column == "gpu_model") && noValue.MatchString(t.row[k]) {
		return ""
	}
	return t.row[k]
}
