package admin

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSimulatedCloudFlags(t *testing.T) {
	for flag, want := range map[string]string{
		"--refuse=g5-xlarge-a=0-1h":    "",
		"--refuse=g5-xlarge-a=2h-1h":   "a later end",
		"--refuse=nowhere=1h-2h":       "no node group has this name or zone",
		"--spot=g5-xlarge-a=24h":       "",
		"--spot=g5-xlarge-a=1s":        "from 1m",
		"--spare-factor=2":             "",
		"--others-idle-time=30m":       "",
		"--others-idle-time=30":        "from 0s to 7d",
		"--others-placeholder-gpus=2":  "",
		"--others-placeholder-gpus=-1": "from 0 to 1000",
		"--others-spot=never":          "",
		"--others-spot=checkpoints":    "needs Spot instances",
		"--others-spot=yes":            "always, never or checkpoints",
		"--expected-runtime=NaN":       "from 0 to 100",
		"--spare-factor=NaN":           "from 0 to 100",

		"--spot-shortage=1h":                        "needs Spot instances",
		"--spot-shortage=1h --spot=g5-xlarge-a=1d":  "",
		"--spot-shortage=1d --spot=g5-xlarge-a=1d":  "shorter than",
		"--spot-shortage=-1h --spot=g5-xlarge-a=1d": "want a duration",
	} {
		cmd := newSimulateCommand()
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		cmd.SetArgs(strings.Fields("--trace=../../../docs/simulate/trace.csv --config=../../../docs/simulate/week.yaml " + flag))
		err := cmd.ExecuteContext(t.Context())
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", flag, err, want)
		}
	}
}

func TestSimulateANodePool(t *testing.T) {
	path := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(path, []byte(configWithNodePool), 0o600); err != nil {
		t.Fatal(err)
	}
	for flag, want := range map[string]string{
		"--refuse=gpu-g5-xlarge=0-1h":         "",
		"--instance-type=gpu=g6e+g5.12xlarge": "",
		"--instance-type=gpu=m5":              "m5 is not a known instance type or family",
		"--instance-type=gpu=p5e":             "the price of p5e.48xlarge is unknown",
	} {
		cmd := newSimulateCommand()
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		cmd.SetArgs([]string{"--trace=../../../docs/simulate/trace.csv", "--config=" + path, flag})
		if err := cmd.ExecuteContext(t.Context()); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", flag, err, want)
		}
	}
}

const configWithNodePool = `
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
nodeGroups:
- {name: gpu, provider: karpenter, karpenter: {nodePool: gpu}}
defaults: {scaling: {nodeGroups: [gpu]}}
`
