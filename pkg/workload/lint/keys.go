package lint

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Key describes a label or an annotation.
type Key struct {
	IsLabel bool `json:"isLabel,omitempty"`
	// OnQueue is true for annotations that have an effect only on a Queue.
	OnQueue bool `json:"onQueue,omitempty"`
	// Values is nil if any value is valid, or if the scheduling status reports an invalid one.
	Values *Values `json:"values,omitempty"`
}

// Values describes the valid values of a key.
type Values struct {
	// Pattern is a regular expression rather than a function, so that the admission policy of the chart can apply it too.
	Pattern *regexp.Regexp `json:"pattern"`
	// Want completes the sentence "The value must be".
	Want string `json:"want"`
}

// Keys has all labels and annotations that capmgr reads or writes on workloads and Queues. After a change, run
// `make generate` to update the admission policy.
var Keys = func() map[string]Key {
	all := maps.Clone(keysOfUsers)
	maps.Copy(all, keysOfCapmgr)
	return all
}()

// keysOfUsers has the keys that users set.
var keysOfUsers = map[string]Key{
	v1alpha1.QueueLabel:            {IsLabel: true},
	v1alpha1.LegacyQueueLabel:      {IsLabel: true},
	v1alpha1.PriorityClassLabel:    {IsLabel: true},
	v1alpha1.RayPriorityClassLabel: {IsLabel: true},
	v1alpha1.PreemptibilityLabel:   {IsLabel: true, Values: oneOf(v1alpha1.Preemptible, v1alpha1.NonPreemptible)},
	v1alpha1.TaskPriorityLabel:     {IsLabel: true, Values: count},
	v1alpha1.SubGroupLabel:         {IsLabel: true},

	v1alpha1.AdmissionAnnotation:            {Values: oneOf(v1alpha1.AdmissionSuspendUntilAdmitted, v1alpha1.AdmissionImmediate)},
	v1alpha1.BatchMinMemberAnnotation:       {Values: count},
	v1alpha1.CheckpointIntervalAnnotation:   {Values: duration},
	v1alpha1.CheckpointTimeAnnotation:       {Values: duration},
	v1alpha1.DesiredMaxReplicasAnnotation:   {},
	v1alpha1.DesiredReplicasAnnotation:      {},
	v1alpha1.ElasticAnnotation:              {Values: oneOf(v1alpha1.ElasticOpportunistic)},
	v1alpha1.ExpectedRuntimeAnnotation:      {Values: duration},
	v1alpha1.GPUFractionAnnotation:          {},
	v1alpha1.GPUFractionContainerAnnotation: {},
	v1alpha1.GPUFractionDevicesAnnotation:   {},
	v1alpha1.GPUMemoryAnnotation:            {},
	v1alpha1.IdleTimeoutAnnotation:          {Values: duration},
	v1alpha1.ToleratesWorkerLossAnnotation:  {Values: oneOf("true", "false")},
	v1alpha1.InstanceTypesAnnotation:        {Values: oneOf(v1alpha1.InstanceTypesSingle)},
	v1alpha1.LowerMaxReplicasAnnotation:     {Values: oneOf("true", "false")},
	v1alpha1.SetShutdownAnnotation:          {Values: oneOf("true", "false")},
	v1alpha1.AddRetryAnnotation:             {Values: oneOf("true", "false")},
	v1alpha1.MinReplicasAnnotation:          {},
	v1alpha1.PausedAnnotation:               {},
	v1alpha1.PodGroupAnnotation:             {},
	v1alpha1.PreemptionDelayAnnotation:      {Values: duration},
	v1alpha1.SegmentPreferredAnnotation:     {},
	v1alpha1.SegmentRequiredAnnotation:      {},
	v1alpha1.SegmentSizeAnnotation:          {Values: count},
	v1alpha1.SkipPodGrouperAnnotation:       {Values: oneOf("true", "false")},
	v1alpha1.SpareFactorAnnotation:          {},
	v1alpha1.StalenessGraceAnnotation:       {Values: matching(`[+-]?`+durationPattern, duration.Want)},
	v1alpha1.TopologyAnnotation:             {},
	v1alpha1.TopologyPreferredAnnotation:    {},
	v1alpha1.TopologyRequiredAnnotation:     {},
	v1alpha1.ZonesAnnotation:                {Values: matching(v1alpha1.ZonesSingle+"|any", v1alpha1.ZonesSingle)},

	v1alpha1.AllowedNamespacesAnnotation: {OnQueue: true},
	v1alpha1.GPUModelsAnnotation:         {OnQueue: true},
	v1alpha1.IdlePolicyAnnotation:        {OnQueue: true, Values: idlePolicy},
	v1alpha1.MaxMonthlyCostAnnotation:    {OnQueue: true, Values: matching(dollarsPattern, "a plain number of dollars, such as 5000")},
	v1alpha1.NamespaceDefaultAnnotation:  {OnQueue: true, Values: oneOf("true", "false")},
	v1alpha1.ScalingAnnotation:           {OnQueue: true, Values: scaling},
}

// keysOfCapmgr has the keys that only capmgr writes.
var keysOfCapmgr = map[string]Key{
	v1alpha1.GPUGroupLabel:                {IsLabel: true},
	v1alpha1.UserLabel:                    {IsLabel: true},
	v1alpha1.AddedAnnotationsAnnotation:   {},
	v1alpha1.CapacityRequestAnnotation:    {},
	v1alpha1.DetailsAnnotation:            {},
	v1alpha1.AddedShutdownAnnotation:      {},
	v1alpha1.RaisedBackoffLimitAnnotation: {},
	v1alpha1.LastErrorAnnotation:          {},
	v1alpha1.FieldConflictAnnotation:      {},
	v1alpha1.GPUGroupsAnnotation:          {},
	v1alpha1.GPUPortionAnnotation:         {},
	v1alpha1.MinimumWhenBoundAnnotation:   {},
	v1alpha1.RayTokenAnnotation:           {},
	v1alpha1.RightsWhenBoundAnnotation:    {},
	v1alpha1.StatusAnnotation:             {},
	v1alpha1.SuspendOwnerAnnotation:       {},
	v1alpha1.SuspensionAnnotation:         {},
	v1alpha1.VisibleGPUsAnnotation:        {},
	v1alpha1.WorkersAnnotation:            {},
}

var knownKeys = slices.Sorted(maps.Keys(Keys))

// keysByStem groups the keys that users set by their stem. If several keys have the same meaning, the preferred one sorts first.
var keysByStem = func() map[string][]string {
	byStem := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(keysOfUsers)) {
		byStem[stem(key)] = append(byStem[stem(key)], key)
	}
	return byStem
}()

var knownStems = slices.Sorted(maps.Keys(keysByStem))

// scalingFields has the fields of the scaling annotation by their stem. The monthly budget has an annotation of its own, so users expect
// that these limits have one too.
var scalingFields = map[string]string{
	"maxgpus": "maxGPUs", "maxhourlycost": "maxHourlyCost", "maxnewnodesperhour": "maxNewNodesPerHour", "maxnodes": "maxNodes",
}

var withoutSeparators = strings.NewReplacer("-", "", "_", "")

// stem reduces a key to the words that users remember. For example, priorityClass and ray.io/priority-class-name have the same stem.
func stem(key string) string {
	name := key[strings.LastIndex(key, "/")+1:]
	return strings.TrimSuffix(strings.ToLower(withoutSeparators.Replace(name)), "name")
}

// FormerKeys returns the keys of earlier versions, which still work.
func FormerKeys() (former []string) {
	for _, key := range knownKeys {
		if name := v1alpha1.FormerKey(key); name != "" {
			former = append(former, name)
		}
	}
	return former
}

// ForeignLabels maps the labels of other schedulers to the labels that capmgr reads instead.
var ForeignLabels = map[string]string{
	"kueue.x-k8s.io/queue-name":     v1alpha1.QueueLabel,
	"kueue.x-k8s.io/priority-class": v1alpha1.PriorityClassLabel,
	"volcano.sh/queue-name":         v1alpha1.QueueLabel,
}

// OwnDomain matches the keys that are meant for capmgr, including those with a slightly wrong domain such as kai-scheduler/.
var OwnDomain = regexp.MustCompile(`^(capmgr([.][a-z]+)?|kai[.-]?sch[a-z.]*)/`)

const (
	numberPattern   = `([0-9]+[.]?[0-9]*|[.][0-9]+)`
	durationPattern = `(0|` + numberPattern + `d|(` + numberPattern + `d)?(` + numberPattern + `(ns|us|µs|ms|s|m|h))+)`
	dollarsPattern  = `[0-9]+([.][0-9]{1,6})?`
	// separatorPattern matches what may stand between the fields of a YAML object, including comments.
	separatorPattern = `([\s{},]|#.*)*`
)

var (
	count    = matching(`[0-9]+`, "a whole number")
	duration = matching(`[+]?`+durationPattern, "a duration with a unit, such as 30m, 12h or 2d")

	scaling = yamlObject("like {maxGPUs: 8, maxHourlyCost: 20}",
		field(`maxGPUs|maxNewNodesPerHour`, `[0-9]+`),
		field(`maxHourlyCost`, dollarsPattern),
		field(`maxNodes`, `(`+separatorPattern+field(`[a-z0-9.-]+`, `[0-9]+`)+`)*`))
	idlePolicy = yamlObject("like {action: Reclaim, after: 1h}",
		field(`action`, `Report|ReclaimWhenNeeded|Reclaim`),
		field(`after|maxRuntime`, durationPattern))
)

func matching(pattern, want string) *Values {
	return &Values{Pattern: regexp.MustCompile(`^(` + pattern + `)$`), Want: want}
}

func oneOf(words ...string) *Values {
	return matching(strings.Join(words, "|"), strings.Join(words, " or "))
}

// yamlObject describes a YAML object with some fields. A regular expression can only approximate that. It finds
// misspelled fields and malformed values for the admission policy, whereas Go code uses the real parser.
func yamlObject(want string, fields ...string) *Values {
	return matching(separatorPattern+`((`+strings.Join(fields, "|")+`)`+separatorPattern+`)*`, want)
}

func field(name, value string) string {
	const quote = `["']?`
	return quote + `(?i:` + name + `)` + quote + `\s*:\s*` + quote + `(` + value + `)` + quote
}
