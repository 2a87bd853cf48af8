package terraform

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tfprotov5"
	"github.com/hashicorp/terraform-plugin-go/tfprotov5/tf5server"
)

// TestMain doubles as the main function of the provider, because Terraform starts this test binary under the provider's
// name.
func TestMain(m *testing.M) {
	if os.Getenv("TF_PLUGIN_MAGIC_COOKIE") == "" {
		os.Exit(m.Run())
	}
	err := tf5server.Serve("registry.terraform.io/hashicorp/aws", func() tfprotov5.ProviderServer { return provider{} })
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func TestModule(t *testing.T) {
	if _, err := exec.LookPath("terraform"); err != nil {
		t.Skip("requires Terraform in the PATH: run make verify-terraform")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Symlink(self, filepath.Join(dir, "terraform-provider-aws")); err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf("provider_installation {\n  dev_overrides { \"hashicorp/aws\" = %q }\n}\n", dir)
	if err := os.WriteFile(filepath.Join(dir, "terraformrc"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	const module = "../../deploy/eks/terraform"
	for _, c := range [][]string{
		{module, "fmt", "-check", "-diff", "-recursive"},
		{module, "get"}, // The example needs its module installed.
		{module, "validate"},
		{module, "test"},
	} {
		command := exec.CommandContext(t.Context(), "terraform", append([]string{"-chdir=" + c[0]}, c[1:]...)...)
		command.Env = append(os.Environ(),
			"CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+filepath.Join(dir, "terraformrc"),
			"TF_DATA_DIR="+filepath.Join(dir, "data"), "TF_IN_AUTOMATION=1", "TF_CLI_ARGS=-no-color")
		if out, err := command.CombinedOutput(); err != nil {
			t.Errorf("terraform %v in %s: %v\n%s", c[1:], c[0], err, out)
		}
	}
}
