package cli

import (
	"context"
	"errors"
	"fmt"
	"html"
	"os"
	"os/exec"
	"runtime"
)

// openBrowser opens a page in the user's browser. Errors are ignored, because the address has also been printed.
func openBrowser(ctx context.Context, url string) {
	name, args := "xdg-open", []string{url}
	switch runtime.GOOS {
	case "darwin":
		name = "open"
	case "windows":
		name, args = "rundll32", []string{"url.dll,FileProtocolHandler", url}
	}
	_ = exec.CommandContext(ctx, name, args...).Start() //nolint:gosec // an address of this machine
}

// writeRedirect writes a file that redirects a browser to an address, and that only this user can read. The address contains
// the key, so it cannot be passed to the browser as an argument, which all users of the machine could see.
func writeRedirect(url string) (path string, err error) {
	file, err := os.CreateTemp("", "capmgr-ui-*.html")
	if err != nil {
		return "", err
	}
	_, err = fmt.Fprintf(file, `<!doctype html><meta http-equiv="refresh" content="0;url=%s">`, html.EscapeString(url))
	return file.Name(), errors.Join(err, file.Close())
}
