package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/cmd/internal/cli"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
	"github.com/capmgr/capmgr/pkg/doctor"
)

func newDoctorCommand() *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check the setup of cluster and AWS account",
		Long: `Checks whether the cluster and the AWS account are set up as the guides require, and prints what is wrong and what to do.
It changes nothing. AWS permissions are checked for the credentials that it runs with. For those of capmgr's role:

  kubectl -n capmgr-system exec deploy/capmgr -- /capmgr doctor

Exit status: 0 all checks passed, 1 something is wrong or could not be checked, 255 error.`,
		Args: cobra.NoArgs,
	}
	cli.AddOutputFlag(cmd, &output, "text", "json")
	return runWithCluster(cmd, func(config *v1alpha1.Config, rc *rest.Config) error {
		report, err := examine(cmd.Context(), config, rc)
		if err != nil {
			return err
		}
		for k := range report.Findings {
			f := &report.Findings[k]
			f.Message, f.Remedy = cli.WithLinks(f.Message, version), cli.WithLinks(f.Remedy, version)
		}
		if output == "json" {
			err = cli.PrintJSON(cmd.OutOrStdout(), report)
		} else {
			doctor.Fprint(cmd.OutOrStdout(), report)
		}
		if err == nil && !report.OK() {
			return cli.ExitCode(1)
		}
		return err
	})
}

// examineTimeout limits the time of all checks.
const examineTimeout = 2 * time.Minute

// examine makes all checks. It fails only if the API server cannot be reached.
func examine(ctx context.Context, config *v1alpha1.Config, rc *rest.Config) (doctor.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()
	c, err := connect(rc)
	if err != nil {
		return doctor.Report{}, err
	}
	d := doctor.Doctor{
		Config: config, API: c, Now: time.Now,
		Leader: func(ctx context.Context) (string, error) { return leader(ctx, c, config.LeaderElection, time.Now()) },
		InspectGroups: func(ctx context.Context, groups []cloud.GroupConfig) ([]aws.GroupSettings, error) {
			provider, err := aws.New(ctx, awsOptions(config))
			if err != nil {
				return nil, err
			}
			return provider.Inspect(ctx, groups)
		},
	}
	return d.Run(ctx), nil
}
