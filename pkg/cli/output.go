package cli

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Choice is the value of a flag that accepts one of a few words.
type Choice struct {
	value *string
	words []string
}

// NewChoice returns a flag value that accepts one of the words and stores it in value. The first word is the default.
func NewChoice(value *string, words ...string) Choice {
	*value = words[0]
	return Choice{value, words}
}

func (c Choice) String() string { return *c.value }

// Type is what the help prints after the name of the flag.
func (c Choice) Type() string { return strings.Trim(strings.Join(c.words, "|"), "|") }

// Set stores a word, or returns an error if it is not one of the choices.
func (c Choice) Set(word string) error {
	if !slices.Contains(c.words, word) {
		return errors.New("must be " + strings.ReplaceAll(c.Type(), "|", " or "))
	}
	*c.value = word
	return nil
}

// AddOutputFlag adds the flag --output. The first format is the default.
func AddOutputFlag(cmd *cobra.Command, output *string, formats ...string) {
	cmd.Flags().VarP(NewChoice(output, formats...), "output", "o", "output format")
}

// PrintJSON prints a value as indented JSON.
func PrintJSON(out io.Writer, value any) error {
	enc := json.NewEncoder(out)
	enc.SetIndent("", "  ")
	return enc.Encode(value)
}

// Warn prints warnings to standard error, as kubectl does, so that they do not disturb output that scripts read.
func Warn(cmd *cobra.Command, warnings ...string) {
	for _, warning := range warnings {
		cmd.PrintErrln("Warning:", warning)
	}
}
