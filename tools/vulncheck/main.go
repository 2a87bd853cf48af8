// Command vulncheck reports known vulnerabilities in capmgr's dependencies, except for the findings that are listed in
// explained. It needs access to vuln.go.dev, or to another database whose URL is set in VULNDB, such as the file:// URL of
// data/osv in a copy of golang/vulndb. Without a database, it says that it has checked nothing, and fails only if
// CAPMGR_REQUIRE_CHECKS is set.
package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/vuln/scan"
)

// explained lists the findings that do not affect capmgr, each with the reason.
var explained = map[string]string{
	"GO-2025-3521": "concerns kubelets with gitRepo volumes; capmgr uses the packages of kube-scheduler only",
	"GO-2025-3547": "concerns kube-apiserver; capmgr uses the packages of kube-scheduler only",
}

func main() {
	found, err := vulnerabilities(context.Background())
	if errors.Is(err, errUnreachable) && os.Getenv("CAPMGR_REQUIRE_CHECKS") == "" {
		fmt.Println("not checked:", err)
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "vulncheck:", err)
		os.Exit(2)
	}
	failed := false
	for _, id := range found {
		if explained[id] == "" {
			fmt.Fprintf(os.Stderr, "capmgr is affected by https://pkg.go.dev/vuln/%s: "+
				"update the module, or Go if it concerns the standard library, or explain the finding in tools/vulncheck\n", id)
			failed = true
		}
	}
	for _, id := range slices.Sorted(maps.Keys(explained)) {
		if !slices.Contains(found, id) {
			fmt.Fprintf(os.Stderr, "%s no longer affects capmgr: remove it from tools/vulncheck\n", id)
			failed = true
		}
	}
	if failed {
		os.Exit(1)
	}
}

var errUnreachable = errors.New("the vulnerability database cannot be reached")

// vulnerabilities returns the IDs of the vulnerabilities that govulncheck finds in code that capmgr calls.
func vulnerabilities(ctx context.Context) (ids []string, err error) {
	database := cmp.Or(os.Getenv("VULNDB"), "https://vuln.go.dev")
	if err := checkReachable(ctx, database); err != nil {
		return nil, err
	}
	var out, problems bytes.Buffer
	cmd := scan.Command(ctx, "-C", "../..", "-db", database, "-format", "openvex", "./cmd/...")
	cmd.Stdout, cmd.Stderr = &out, &problems
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start govulncheck: %w", err)
	}
	if err := cmd.Wait(); err != nil {
		return nil, fmt.Errorf("run govulncheck: %w: %s", err, &problems)
	}
	var report struct {
		Statements []struct {
			Vulnerability struct{ Name string }
			Status        string
		}
	}
	if err := json.Unmarshal(out.Bytes(), &report); err != nil {
		return nil, fmt.Errorf("read the report of govulncheck: %w", err)
	}
	for _, s := range report.Statements {
		if s.Status != "not_affected" {
			ids = append(ids, s.Vulnerability.Name)
		}
	}
	return ids, nil
}

// checkReachable returns errUnreachable if the database is on the network and does not respond.
func checkReachable(ctx context.Context, database string) error {
	if strings.HasPrefix(database, "file://") {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, database+"/index/db.json", nil)
	if err != nil {
		return fmt.Errorf("VULNDB: %w", err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%w: %s answers %s", errUnreachable, database, response.Status)
	}
	return nil
}
