package judge

import rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

// checkJob objects if a RayJob fails for good in an attempt from which capmgr has taken a worker, or which has lost one on a Spot node that
// capmgr chose. A node that ends without a notice counts as broken.
func (j *Guarantees) checkJob(w *workload, isByCapmgr bool) {
	job, isJob := w.Object.(*rayv1.RayJob)
	if !isJob {
		return
	}
	for _, p := range w.stopped {
		switch {
		case isByCapmgr && p.isOnSoundNode():
			w.disturbance = "capmgr stopped " + p.Name
		case p.isOnSpotUnasked() && p.machine.hasNotice():
			w.disturbance = "it lost " + p.Name + ", which capmgr had put on a Spot node"
		}
	}
	if job.Status.JobDeploymentStatus != rayv1.JobDeploymentStatusFailed {
		if job.Status.RayClusterName != w.attempt {
			w.attempt, w.disturbance = job.Status.RayClusterName, ""
		}
	} else if w.disturbance != "" && job.Status.Reason != rayv1.DeadlineExceeded {
		j.violated(JobSurvives, "a disturbed RayJob fails", "%s has failed after %s", job.Name, w.disturbance)
	}
}
