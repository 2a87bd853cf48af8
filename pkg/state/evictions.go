package state

import "k8s.io/apimachinery/pkg/types"

// removal is how capmgr removes a pod, until an informer delivers its deletion.
type removal int

const (
	notRemoved   removal = iota
	askedToLeave         // it is being evicted or drained, and uses its queue's quota until it terminates
	evicted
)

// AssumeEvicted records that capmgr has evicted pods.
func (c *Cache) AssumeEvicted(pods []types.UID) { c.setRemoval(pods, evicted) }

// AssumeEvictionRequested records that capmgr has asked pods to leave.
func (c *Cache) AssumeEvictionRequested(pods []types.UID) { c.setRemoval(pods, askedToLeave) }

// AssumeEvictionWithdrawn reverts AssumeEvictionRequested. It does not affect pods that were evicted in the meantime.
func (c *Cache) AssumeEvictionWithdrawn(pods []types.UID) { c.setRemoval(pods, notRemoved) }

func (c *Cache) setRemoval(pods []types.UID, how removal) {
	if len(pods) == 0 {
		return
	}
	c.change(func() {
		for _, uid := range pods {
			p := c.pods.byUID[uid]
			switch {
			case how == notRemoved:
				if c.pods.removals[uid] == askedToLeave {
					delete(c.pods.removals, uid)
				}
			case p == nil || p.object.DeletionTimestamp != nil:
				continue
			default:
				c.pods.removals[uid] = max(c.pods.removals[uid], how)
			}
			if p != nil {
				c.markPod(p)
			}
		}
	})
}
