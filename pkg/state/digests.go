package state

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// SpecDigest returns the hash by which the memory recognizes the version of a gang. It covers fields that may have
// secrets, such as the entrypoint of a RayJob.
func (c *Cache) SpecDigest(g *snapshot.Gang) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := &gangBuilder{workloadTree: c.workloadTree}
	return b.versionOf(g).Spec
}
