package migrate

import (
	"cmp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// Installation says how capmgr is installed.
type Installation struct {
	Chart      []string // This is the chart's path or address, possibly with a flag for the version.
	ConfigFile string   // If it is empty, the chart's own configuration is used.
	Flags      []string // These flags are passed to Helm, and override the flags that the plan chooses.
	HasHelm3   bool     // Otherwise, the commands are written for Helm 4 or later.
}

// kaiPriorityClasses are the priority classes that both KAI's chart and capmgr's chart create.
var kaiPriorityClasses = []string{"train", "build-preemptible", "build", "inference"}

// FromKAI returns the plan for the move to capmgr.
func FromKAI(c *Cluster, i Installation) (Plan, error) {
	if err := c.checkKAI(); err != nil {
		return Plan{}, err
	}
	p := Plan{Found: c.inventory(), Unchanged: c.unchanged(), Different: c.differences()}
	install := c.install(i)
	p.add(c.stopKAI(install))
	p.add(c.deleteLeftovers())
	p.add(install)
	if c.Config.Webhook != nil {
		p.setBatchScheduler(c, "", "Let capmgr's webhook assign Ray pods",
			"With the batch scheduler kai-scheduler, KubeRay refuses RayJobs in K8sJobMode.")
		p.add(c.replaceSharingPods())
	}
	return p, nil
}

// add adds a step unless it has nothing to do.
func (p *Plan) add(s Step) {
	if len(s.Actions) > 0 {
		p.Remaining = append(p.Remaining, s)
	}
}

// stopKAI returns the step that stops KAI Scheduler. It begins with a dry run of capmgr's installation, because the cluster would be
// left without a scheduler if the installation failed later.
func (c *Cluster) stopKAI(install Step) Step {
	s := Step{Title: "Stop KAI Scheduler", Why: []string{
		"Running pods go on, and pending ones wait for capmgr. The operator stops first, or it would start the others",
		"again. Without their pods, KAI's webhooks would refuse pods and changes of queues."}}
	operator, others := c.scaleKAI(0)
	s.Actions = operator
	for _, w := range c.kaiWebhooks() {
		s.Actions = append(s.Actions, DeleteWebhook{w.Kind, w.Name})
	}
	s.Actions = append(s.Actions, others...)
	if len(s.Actions) == 0 || len(install.Actions) == 0 {
		return s
	}
	if helm, ok := install.Actions[0].(Helm); ok {
		s.Why = append(s.Why, "A dry run shows before that capmgr can be installed.")
		s.Actions = slices.Insert(s.Actions, 0, Action(append(slices.Clone(helm), "--dry-run=server")))
	}
	return s
}

// scaleKAI returns the actions that stop the running Deployments of KAI Scheduler if replicas is 0, or else start the stopped ones.
func (c *Cluster) scaleKAI(replicas int32) (operator, others []Action) {
	var names []string
	for _, d := range c.kai() {
		switch {
		case runs(d) == (replicas > 0):
		case d.Name == kaiOperator:
			operator = []Action{Scale{c.KAINamespace, []string{d.Name}, replicas}}
		default:
			names = append(names, d.Name)
		}
	}
	if len(names) > 0 {
		others = []Action{Scale{c.KAINamespace, names, replicas}}
	}
	return operator, others
}

func (c *Cluster) deleteLeftovers() Step {
	_, unused := c.holders(sharing.ReservedGroup)
	namespace := cmp.Or(c.kaiFlag("scale-adjust-namespace"), scalingNamespace)
	scaling := c.podsWith(func(p *corev1.Pod) bool { // A namespace that the user has chosen may contain other pods too.
		return p.Namespace == namespace && (namespace == scalingNamespace || p.Labels["app"] == scalingPodApp)
	})
	return Step{
		Title:    "Delete the pods that KAI Scheduler has left",
		Optional: true,
		Why: []string{
			"Reservation pods whose GPU no pod shares keep it, and scaling pods make autoscalers add nodes."},
		Actions: deleteByNamespace(slices.Concat(unused, scaling)),
	}
}

// install returns the step after which capmgr runs in the place of KAI Scheduler.
func (c *Cluster) install(i Installation) Step {
	values, why := c.overrides()
	d := c.Manager()
	if d == nil {
		helm := slices.Concat(Helm{"install", manager}, i.Chart,
			Helm{"--namespace", c.ManagerNamespace, "--create-namespace", "--wait"})
		// Helm 3 skips a CustomResourceDefinition that exists, but Helm 4 applies the chart's over it. The dry run does not show that.
		if !i.HasHelm3 {
			helm = append(helm, "--server-side=false")
		}
		if i.ConfigFile != "" {
			helm = append(helm, "--set-file", "config="+strings.ReplaceAll(i.ConfigFile, ",", `\,`))
		}
		exists := func(class string) bool { return slices.Contains(c.PriorityClasses, class) }
		if slices.ContainsFunc(kaiPriorityClasses, exists) {
			helm = append(helm, "--set", "priorityClasses=false")
		}
		if c.defaultQueue() != "default" || slices.Contains(c.Queues, "default") {
			helm = append(helm, "--set", "defaultQueue=false")
		}
		return Step{
			Title:   "Install capmgr",
			Actions: []Action{slices.Concat(helm, values, i.Flags)},
			Why: append([]string{
				"It takes the queues and priority classes that exist.",
				"Helm 4 needs --server-side=false to keep KAI's definition of Queues. Helm 3 keeps it, and has no such flag.",
			}, why...),
		}
	}
	s := Step{
		Title: "Let capmgr take the place of KAI Scheduler",
		Why:   append([]string{"It is installed already."}, why...),
	}
	s.Optional = runs(d) && slices.Contains(c.Config.SchedulerNames, c.schedulerName())
	if release := releaseOf(d); release != "" && len(values) > 0 {
		s.Actions = append(s.Actions, slices.Concat(Helm{"upgrade", release}, i.Chart,
			Helm{"--namespace", d.Namespace, "--reset-then-reuse-values", "--wait"}, values, i.Flags))
	}
	if !runs(d) {
		s.Actions = append(s.Actions, Scale{d.Namespace, []string{d.Name}, 2})
	}
	return s
}

// overrides returns the Helm flags for the settings that the configuration lacks, and the reasons for them.
func (c *Cluster) overrides() (flags Helm, why []string) {
	if name := c.schedulerName(); c.Config.SchedulerNames[0] != name {
		others := slices.DeleteFunc(slices.Clone(c.Config.SchedulerNames), func(n string) bool { return n == name })
		names := strings.Join(append([]string{name}, others...), ",")
		flags = append(flags, "--set", "configOverrides.schedulerNames={"+names+"}")
		why = append(why, "New Ray pods keep the scheduler name "+name+", so that KAI Scheduler can take them back.")
	}
	if queue := c.defaultQueue(); queue != c.Config.DefaultQueue {
		flags = append(flags, "--set", "configOverrides.defaultQueue="+queue)
		why = append(why, "Workloads without a queue label stay in "+queue+".")
	}
	return flags, why
}

// defaultQueue returns the queue for workloads without a label. That is KAI Scheduler's default queue if it exists, unless the user has
// chosen a queue. The value "default" is not a choice, because the chart and `capmgr eks init` write it.
func (c *Cluster) defaultQueue() string {
	chosen := c.Config.DefaultQueue != "" && c.Config.DefaultQueue != "default"
	if chosen || !slices.Contains(c.Queues, kaiDefaultQueue) {
		return c.Config.DefaultQueue
	}
	return kaiDefaultQueue
}

// releaseOf returns the Helm release of a Deployment, or "" if it has none.
func releaseOf(d *appsv1.Deployment) string {
	if name := d.Annotations[releaseAnnotation]; isName(name) {
		return name
	}
	return ""
}

// setBatchScheduler adds the step that switches KubeRay's batch scheduler from or to KAI Scheduler. It leaves any other batch scheduler
// alone.
func (p *Plan) setBatchScheduler(c *Cluster, name, title string, why ...string) {
	from := kaiScheduler
	if name != "" {
		from = ""
	}
	s := Step{Title: title, Why: why, Optional: true}
	for _, d := range c.kubeRays() {
		switch release, version := releaseOf(d), versionOf(d); {
		case flagOf(d, "batch-scheduler") != from:
		case release == "" || version == "":
			p.Different = append(p.Different, Difference{
				"KubeRay in namespace " + d.Namespace + " is not from a Helm chart of a known version. " +
					strings.Join(why, " "),
				"Set the flag --batch-scheduler=" + name + " of deployment/" + d.Name + " yourself."})
		default:
			s.Actions = append(s.Actions, Helm{"upgrade", release, "kuberay-operator",
				"--repo", "https://ray-project.github.io/kuberay-helm/", "--version", version,
				"--namespace", d.Namespace, "--reuse-values", "--set", "batchScheduler.name=" + name})
		}
	}
	p.add(s)
}

// lacksWebhook reports whether a pending pod of KAI Scheduler shares a GPU, and was created without capmgr's webhook.
func (c *Cluster) lacksWebhook(p *corev1.Pod) bool {
	_, prepared := p.Annotations[v1alpha1.VisibleGPUsAnnotation]
	return p.Spec.NodeName == "" && !prepared && sharing.IsRequested(p.Annotations) &&
		p.Spec.SchedulerName == c.schedulerName()
}
