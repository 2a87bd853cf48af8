package admin

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/pflag"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/migrate"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/util/terminal"
)

// prepare gets the user's consent, and makes sure that no manager runs.
func (o releaseOptions) prepare(ctx context.Context, out io.Writer, config *v1alpha1.Config, c client.Client) error {
	namespace, deployment := config.LeaderElection.Namespace, &appsv1.Deployment{}
	err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: "capmgr"}, deployment)
	if client.IgnoreNotFound(err) != nil && !apierrors.IsForbidden(err) { // In both cases, the Lease tells whether a manager runs.
		return fmt.Errorf("get deployment/capmgr in namespace %s: %w", namespace, err)
	}
	mustStop := err == nil && ptr.Deref(deployment.Spec.Replicas, 1) > 0 && !o.force
	file, _ := o.in.(*os.File)
	isInteractive := file != nil && terminal.File(file) != nil
	// A script that has stopped the manager has made up its mind.
	if mustAsk := !o.yes && (mustStop || isInteractive); mustAsk && !o.confirm(ctx, out, config, c, mustStop) {
		fmt.Fprintln(out, "\nNothing was changed. To continue without a question, pass --yes.")
		return cli.ExitCode(1)
	}
	if mustStop {
		if err := o.stopManager(ctx, out, c, deployment); err != nil {
			return err
		}
	}
	if o.force {
		return nil
	}
	holder, err := liveLeader(ctx, c, config.LeaderElection, time.Minute)
	if holder != "" && err == nil {
		return fmt.Errorf("the manager %s is running and would repeat its changes: stop it with kubectl -n %s scale deployment/capmgr "+
			"--replicas=0 and pause any GitOps tool that starts it again, or pass --force", holder, namespace)
	}
	return err
}

// confirm shows the consequences of a release, and reports whether the user accepts them.
func (o releaseOptions) confirm(ctx context.Context, out io.Writer, config *v1alpha1.Config, c client.Client, stopsManager bool) bool {
	o.dryRun = true
	result, err := o.release(ctx, io.Discard, config, c)
	if stopsManager {
		fmt.Fprintln(out, "This command saves a report of your costs in the current directory, and stops capmgr.")
	}
	fmt.Fprintf(out, "capmgr's changes to %s will be undone. To see each of them, pass --dry-run.\n", plan.Count(result.objects, "object"))
	result.print(out)
	switch {
	case err != nil: // One damaged object must not rule out the release of all others.
		fmt.Fprintf(out, "\nMore pods may lose their protection, because the preview is incomplete: %v\n", err)
	case len(result.unprotected) == 0:
		fmt.Fprintln(out, "\nNo running pod loses its protection from evictions.")
	}
	return cli.Agrees(ctx, out, bufio.NewScanner(o.in), "\nContinue?")
}

// stopManager first saves the costs, because only a running manager can report them.
func (o releaseOptions) stopManager(ctx context.Context, out io.Writer, c client.Client, d *appsv1.Deployment) error {
	terminal.SetProgress("Saving a report of your costs...")
	if file, err := o.saveUsage(ctx, d.Namespace); err != nil { // A broken manager is a common reason to uninstall.
		fmt.Fprintf(out, "No report of your costs was saved, but the ledger is kept: %v\n", err)
	} else {
		fmt.Fprintf(out, "Saved a report of your costs as %s.\n", file)
	}
	terminal.SetProgress("Stopping capmgr...")
	stop := migrate.Step{Actions: []migrate.Action{migrate.Scale{Namespace: d.Namespace, Names: []string{d.Name}}}}
	if err := (migrate.Migration{Client: c}).Take(ctx, stop); err != nil {
		return fmt.Errorf("stop capmgr, whose automatic sync must be off if a GitOps tool manages it: %w", err)
	}
	fmt.Fprintf(out, "Stopped capmgr. To start it again, run kubectl -n %s scale deployment/capmgr --replicas=%d\n", d.Namespace, ptr.Deref(d.Spec.Replicas, 1))
	return nil
}

// saveUsage runs capmgr usage for everything that the ledger has, in the cluster that some flags select. It returns the name of the file.
func saveUsage(ctx context.Context, flags *pflag.FlagSet, namespace string) (string, error) {
	args := []string{"--since=430d", "--by=namespace", "--output=csv", "--manager-namespace=" + namespace}
	flags.Visit(func(f *pflag.Flag) {
		if !cli.IsClusterFlag(f) {
			return
		}
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			args = append(args, "--"+f.Name+"="+value)
		}
	})
	usage, report := cli.NewUsageCommand(), &bytes.Buffer{} //nolint:contextcheck // ExecuteContext passes it.
	usage.SetArgs(args)
	usage.SetOut(report)
	usage.SetErr(io.Discard)
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := usage.ExecuteContext(ctx); err != nil {
		return "", err
	}
	name := "capmgr-usage-" + time.Now().Format("20060102-150405") + ".csv"
	return name, os.WriteFile(name, report.Bytes(), 0o600)
}
