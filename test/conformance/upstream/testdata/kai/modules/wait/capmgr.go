package wait

import "context"

// WaitForPodGroupsToBeReady has nothing to wait for: capmgr finds gangs without a pod grouper.
func WaitForPodGroupsToBeReady(context.Context, any, string, int) {}
