package admin

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// newGPUHolderCommand returns the command that runs in the pods that hold shared GPUs. See sharing.HolderConfig.
func newGPUHolderCommand() *cobra.Command {
	holder := &cobra.Command{
		Use:   "gpu-holder",
		Short: "Hold a GPU that several pods share; capmgr creates pods that run these commands",
		Args:  cobra.NoArgs,

		Hidden: true,
	}
	var messageFile string
	report := &cobra.Command{
		Use:   "report",
		Short: "Report the GPU of this container in its termination message",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			gpu, err := sharing.OwnGPU(os.Getenv(sharing.VisibleDevices), os.DirFS("/"))
			if err != nil {
				return writeMessage(messageFile, err.Error(), err)
			}
			return writeMessage(messageFile, gpu, nil)
		},
	}
	report.Flags().StringVar(&messageFile, "termination-message-path", "/dev/termination-log", "file for the message")
	wait := &cobra.Command{
		Use:   "wait",
		Short: "Wait until the pod is deleted",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			<-cmd.Context().Done()
			return nil
		},
	}
	holder.AddCommand(report, wait)
	return holder
}

// writeMessage writes a termination message, and returns result.
func writeMessage(path, message string, result error) error {
	if err := os.WriteFile(path, []byte(message), 0o600); err != nil { // The kubelet has already created the file.
		return fmt.Errorf("write the termination message: %w", err)
	}
	return result
}
