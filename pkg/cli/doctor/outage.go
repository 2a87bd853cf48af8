package doctor

import "fmt"

// wayOutOfOutage returns further lines of a remedy, which keep Ray running without a manager. That needs the webhook, because KubeRay's
// batch scheduler would assign the new pods to capmgr again.
func (d *Doctor) wayOutOfOutage() string {
	if d.observes || d.Config.Webhook == nil {
		return ""
	}
	return fmt.Sprintf(`
To run Ray meanwhile, outside all quotas and budgets, turn off any automatic sync of the chart, and run:
  kubectl delete validatingadmissionpolicybinding capmgr-gpu-pods --ignore-not-found
  kubectl delete pods -A -l ray.io/is-ray-node=yes --field-selector spec.schedulerName=%s,spec.nodeName=
If a pod template names a scheduler, also remove its schedulerName and delete its pending pods.
To go back, sync the chart, or run: %s`, d.Config.SchedulerNames[0], d.upgrade())
}
