package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
)

// Agrees asks the user a question that is answered with yes or no. The end of the input counts as no.
func Agrees(ctx context.Context, out io.Writer, lines *bufio.Scanner, question string) bool {
	fmt.Fprint(out, question+" [y/N] ")
	answers := make(chan string, 1)
	go func() {
		lines.Scan()
		answers <- strings.ToLower(strings.TrimSpace(lines.Text()))
	}()
	select {
	case answer := <-answers:
		return answer == "y" || answer == "yes"
	case <-ctx.Done():
		return false
	}
}
