// Package rayguard keeps the Ray processes that tests start from contacting other machines.
//
// Turning off usage statistics is not enough for that. A Ray head still asks the metadata services of three clouds
// where it runs, and tells Ray's usage server that statistics are off. Every test that starts Ray must therefore give
// it both the variables of Env and a home directory with ConfigFile. TestGuard in test/conformance/ray checks that this works with
// each version of Ray that the tests use.
package rayguard

import (
	"fmt"
	"os"
	"path/filepath"
)

// A Ray head asks cloud metadata services unless its home directory has the configuration file of Ray's cluster
// launcher. No variable turns these requests off, but an empty configuration does.
const (
	// ConfigFile is the name of that file.
	ConfigFile = "ray_bootstrap_config.yaml"
	// Config is the content of that file.
	Config = "{}\n"
)

// Env returns the environment variables for a Ray process whose home directory has ConfigFile.
func Env(home string) []string {
	return []string{
		"HOME=" + home,
		"RAY_USAGE_STATS_ENABLED=0",
		// A head sends one report even if statistics are off. This value is not a URL, so Ray's HTTP client rejects it
		// before it connects, and Ray ignores the error.
		"RAY_USAGE_STATS_REPORT_URL=nowhere",
		// Ray takes any device named /dev/accel* for a TPU, and then asks Google's metadata service about it.
		"TPU_VISIBLE_CHIPS=",
		// The AWS libraries that Ray programs may load look for credentials in the metadata service of EC2.
		"AWS_EC2_METADATA_DISABLED=true",
	}
}

// WriteConfig writes ConfigFile into a home directory.
func WriteConfig(home string) error {
	if err := os.WriteFile(filepath.Join(home, ConfigFile), []byte(Config), 0o600); err != nil {
		return fmt.Errorf("prepare the home directory for Ray: %w", err)
	}
	return nil
}
