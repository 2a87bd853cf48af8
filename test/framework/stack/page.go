package stack

import (
	"context"
	"os"
	"path/filepath"
	"regexp"

	"github.com/capmgr/capmgr/test/framework/localcluster"
)

var pageAddress = regexp.MustCompile(`The page is at (\S+)\s`)

// ServePage runs `capmgr ui` as administrator for the address of a manager, and returns the address that it prints.
func (s *Stack) ServePage(ctx context.Context, manager string) (page string, err error) {
	p, err := s.StartProcess(ctx, localcluster.ProcessSpec{
		Name: "capmgr-ui", Path: filepath.Join(s.bin, "capmgr"), Env: []string{"KUBECONFIG=" + s.Kubeconfig},
		Args: []string{"ui", "--no-browser", "--manager-address=" + manager},
	})
	if err != nil {
		return "", err
	}
	err = poll(ctx, "the address of the page", func(context.Context) (bool, error) {
		text, err := os.ReadFile(p.LogPath)
		if match := pageAddress.FindSubmatch(text); match != nil {
			page = string(match[1])
		}
		return page != "", err
	})
	return page, err
}
