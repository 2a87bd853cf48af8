package config

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
)

// The chart stores the configuration twice. Each pod mounts a copy that no upgrade changes, so that it can restart while a
// rollout hangs. The ConfigMap capmgr-config is the one that users know, and it applies instead if they have edited it.
const (
	// MountedPath is where a pod has its copy of the configuration.
	MountedPath = "/etc/capmgr/" + TextKey
	// TextKey is the key of the configuration in the ConfigMaps.
	TextKey = "config.yaml"
	// ChecksumKey is the key in capmgr-config that has the SHA-256 checksum of the text that the chart wrote.
	ChecksumKey = "checksum"

	editableDir = "/etc/capmgr-config"
)

// IsEdited reports whether the text in capmgr-config differs from what the chart wrote.
func IsEdited(text, checksum string) bool {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) != checksum
}

// PathInPod returns the path of the configuration that applies in a pod whose file system is at root.
func PathInPod(root string) string {
	editable := filepath.Join(root, editableDir, TextKey)
	text, err := os.ReadFile(editable)                                        // A ConfigMap has at most 1 MiB.
	checksum, _ := os.ReadFile(filepath.Join(root, editableDir, ChecksumKey)) // It is missing if a user has replaced the ConfigMap.
	if err == nil && IsEdited(string(text), string(checksum)) {
		return editable
	}
	return filepath.Join(root, MountedPath)
}
