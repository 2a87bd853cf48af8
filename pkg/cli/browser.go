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

// openBrowser opens a page. Without a browser, the user has the address.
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

// writeRedirect writes a file that leads a browser to an address, and that only this user can read. All users of a
// machine see the arguments of a browser, so these must not have the key.
func writeRedirect(url string) (path string, err error) {
	file, err := os.CreateTemp("", "capmgr-ui-*.html")
	if err != nil {
		return "", err
	}
	_, err = fmt.Fprintf(file, `<!doctype html><meta http-equiv="refresh" content="0;url=%s">`, html.EscapeString(url))
	return file.Name(), errors.Join(err, file.Close())
}
