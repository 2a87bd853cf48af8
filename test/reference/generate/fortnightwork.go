package generate

import (
	"fmt"
	"time"

	"github.com/rogpeppe/go-internal/txtar"
)

var workdays = []int{0, 1, 2, 3, 4, 7, 8, 9, 10, 11}

// drawWork returns the workloads of a fortnight, which begins on a Monday at nine.
func (t team) drawWork(d dice) []episode {
	all, peak := []episode(nil), t.prod
	if t.prod >= 6 && d.chance(0.5) {
		all, peak = append(all, drawDeployment(d.about("web"))), peak-2
	}
	all = append(all, t.drawService(d.about("chat"), peak))
	all = append(all, t.drawTrainings(d, "research", "train")...)
	all = append(all, t.drawWorkForScarceModel(d.about("scarce"))...)
	if t.competes {
		all = append(all, t.drawRivalWork(d.about("rival"))...)
	}
	for _, n := range workdays {
		morning := time.Duration(n) * day
		for k := range d.between(3, 8+t.gpus/8) {
			all = append(all, t.drawSmallJob(d, fmt.Sprintf("job%02d%02d", n+1, k+1), morning+d.span(0, 9*time.Hour)))
		}
		if d.chance(0.5) {
			all = append(all, drawNotebook(d, fmt.Sprint("notebook", n+1), morning+d.span(0, 5*time.Hour)))
		}
	}
	return all
}

func withFile(name string, content object) episode {
	return episode{files: []txtar.File{{Name: name, Data: format(content)}}}
}

func rayTemplate(gpus int) object {
	limits, spec := object{"cpu": 1, "memory": "2Gi"}, object{}
	if gpus > 0 {
		limits = object{"cpu": 3 * gpus, "memory": fmt.Sprint(12*gpus, "Gi"), "nvidia.com/gpu": gpus}
		spec["tolerations"] = []object{{"key": "nvidia.com/gpu", "operator": "Exists"}}
	}
	spec["containers"] = []object{{"name": "ray", "resources": object{"limits": limits}}}
	return object{"spec": spec}
}

func rayWorkers(name string, least, replicas, most, gpus int) object {
	return object{"groupName": name, "minReplicas": least, "replicas": replicas, "maxReplicas": most, "template": rayTemplate(gpus)}
}

func raySpec(groups ...object) object {
	return object{"rayVersion": "2.60.0", "headGroupSpec": object{"template": rayTemplate(0)}, "workerGroupSpecs": groups}
}

// drawService returns a RayService with a daily peak and some upgrades. It may have a group that asks for Spot nodes for the peak.
func (t team) drawService(d dice, peak int) episode {
	spec, group, base := raySpec(rayWorkers("gpu", 2, 2, peak, 1)), "gpu", 2
	if t.hasSpot && d.chance(0.3) {
		group, base, peak = "peak", 0, peak-2
		onSpot := rayWorkers(group, 0, 0, peak, 1)
		child(onSpot, "template", "spec", "nodeSelector")[capacityTypeLabel] = "spot"
		spec = raySpec(rayWorkers("gpu", 2, 2, 2, 1), onSpot)
	}
	spec["enableInTreeAutoscaling"] = true
	e := withFile("chat", object{
		"apiVersion": "ray.io/v1", "kind": "RayService", "spec": object{"rayClusterConfig": spec},
		"metadata": object{"name": "chat", "labels": object{"kai.scheduler/queue": "prod", "priorityClassName": "inference"}},
	})
	e.at(0, "containers chat load=%dm", d.between(1, 6))
	e.at(0, "create chat")
	e.at(0, "activity raycluster/chat serving")
	for morning := time.Duration(0); morning < fortnight; morning += day {
		e.at(morning+d.span(30*time.Minute, 2*time.Hour), "scale rayservice/chat %s %d", group, d.between(base+2, peak))
		if d.chance(0.15) {
			e.at(morning+d.span(3*time.Hour, 8*time.Hour), "upgrade chat")
		}
		e.at(morning+d.span(10*time.Hour, 13*time.Hour), "scale rayservice/chat %s %d", group, base)
	}
	return e
}

func replicasOf(name, queue, priority string, replicas int) []object {
	return []object{{"name": name, "queue": queue, "priority": priority, "replicas": replicas, "cpu": 3, "memory": "12Gi", "gpus": 1}}
}

func drawDeployment(d dice) episode {
	e := withFile("web", object{"deployments": replicasOf("web", "prod", "inference", 2)})
	e.at(0, "create web")
	e.at(d.span(day, 13*day), "upgrade web")
	return e
}

func drawNotebook(d dice, name string, at time.Duration) episode {
	e := withFile(name, object{"statefulSets": replicasOf(name, "dev", "build", 1)})
	e.at(at, "create %s", name)
	e.at(at+d.span(2*time.Hour, 36*time.Hour), "complete statefulset/%s", name)
	return e
}

func rayJobOf(name, queue string, retries int, workers object) object {
	return object{
		"apiVersion": "ray.io/v1", "kind": "RayJob", "metadata": object{"name": name, "labels": object{"kai.scheduler/queue": queue}},
		"spec": object{"rayClusterSpec": raySpec(workers), "shutdownAfterJobFinishes": true, "submissionMode": "HTTPMode", "backoffLimit": retries},
	}
}

// drawTrainings returns the trainings of a queue, which follow each other with some gaps and overlaps.
func (t team) drawTrainings(d dice, queue, prefix string) (all []episode) {
	for at, k := time.Minute, 1; at < 12*day; k++ {
		runtime := d.span(10*time.Hour, 60*time.Hour)
		all = append(all, t.drawTraining(d, fmt.Sprint(prefix, k), queue, at, runtime))
		at += d.span(runtime*3/4, runtime*3/2)
	}
	return all
}

func (t team) drawTraining(d dice, name, queue string, at, runtime time.Duration) episode {
	gpus := oneOf(d, 1, 1, 4)
	if t.research > 16 {
		gpus = 4
	}
	workers := max(1, t.research/oneOf(d, 1, 1, 2)/gpus)
	if t.competes { // Some trainings leave a part of the quota to small jobs, and some have to borrow.
		workers = max(1, t.research*oneOf(d, 2, 3, 4, 4, 4, 6)/4/gpus)
	}
	manifest := rayJobOf(name, queue, 3, rayWorkers("gpu", workers, workers, workers, gpus))
	if d.chance(0.6) {
		child(manifest, "metadata", "annotations")["capmgr.io/checkpoint-interval"] = "30m"
	}
	e := withFile(name, manifest)
	e.at(at, "run-job %s %s %s", name, oneOf(d, "training", "training", "brittle-training"), formatDuration(runtime))
	return e
}

func (t team) drawSmallJob(d dice, name string, at time.Duration) episode {
	program, least := "training", oneOf(d, 1, 1, 1, 2)
	replicas := least
	if d.chance(0.3) {
		program, least, replicas = oneOf(d, "tasks", "brittle-tasks"), 1, d.between(2, min(8, t.dev))
	}
	e := withFile(name, rayJobOf(name, oneOf(d, "dev", "dev", "research"), 0, rayWorkers("gpu", least, replicas, replicas, 1)))
	e.at(at, "run-job %s %s %s", name, program, formatDuration(d.span(15*time.Minute, oneOf(d, time.Hour, 6*time.Hour))))
	return e
}
