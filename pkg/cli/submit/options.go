package submit

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// A worker gets a little less than the smallest instances have for each GPU, because the system keeps a part of each node.
const (
	cpusPerGPU   = 3
	memoryPerGPU = 12 << 30
)

const (
	maxGPUs = 4096
	// minMemory is less than Ray needs. A smaller value has most likely lost its unit.
	minMemory = 256 << 20
)

// cpuAmount matches cores or thousandths of them. Kubernetes also accepts the units of memory, and reads 4Gi as four billion cores.
var cpuAmount = regexp.MustCompile(`^[0-9.]+m?$`)

// options are the flags that describe the job, as they were typed.
type options struct {
	image, queue, priorityClass, serviceAccount string
	runtime, checkpointInterval                 string
	gpus, gpusPerWorker                         int32
	singleWorker                                bool
	gpuModel, cpus, memory                      string
	requirements                                string
	variables, excludes                         []string
}

func (o *options) addFlags(f *pflag.FlagSet) {
	f.StringVar(&o.image, "image", "", "container `image` that has Ray 2.52 or newer; required")
	f.Int32Var(&o.gpus, "gpus", 1, "total `number` of GPUs")
	f.Int32Var(&o.gpusPerWorker, "gpus-per-worker", 1, "`number` of GPUs of each worker")
	f.BoolVar(&o.singleWorker, "single-worker", false, "run the command on one worker that has all the GPUs, for a script that does not use Ray")
	f.StringVar(&o.gpuModel, "gpu-model", "", "GPU `model`, such as A10G or H100 (default: any)")
	f.StringVar(&o.cpus, "cpus", "", "`number` of CPUs of each worker (default: 3 for each GPU)")
	f.StringVar(&o.memory, "memory", "", "memory of each worker, as a `quantity` such as 24Gi (default: 12Gi for each GPU)")
	f.StringVarP(&o.queue, "queue", "q", "", "`name` of the queue (default: the queue of the namespace)")
	f.StringVar(&o.priorityClass, "priority-class", "", "`name` of the priority class")
	f.StringVar(&o.runtime, "time", "", "estimated runtime, as a `duration` such as 3h or 2d; the job may run for longer")
	f.StringVar(&o.checkpointInterval, "checkpoint-interval", "", "how often the program saves a checkpoint, as a `duration` such as 10m")
	f.StringArrayVarP(&o.variables, "env", "e", nil, "environment variable as `NAME=VALUE`, or only NAME to pass on your own value; can be repeated")
	f.StringVar(&o.serviceAccount, "service-account", "", "`name` of the ServiceAccount of the head and the workers")
	f.StringVar(&o.requirements, "requirements", "", "`file` with packages that pip installs before the command starts")
	f.StringArrayVar(&o.excludes, "exclude", nil, "do not ship files or directories that match this `pattern`, such as '*.csv' or /data; can be repeated")
}

// request is a job whose options have been checked and completed.
type request struct {
	options
	command                 []string
	entrypoint              string
	workerCPU, workerMemory resource.Quantity
	env                     map[string]string
}

func (r *request) workers() int32 { return r.gpus / r.gpusPerWorker }

// request checks the options and the command.
func (o *options) request(flags *pflag.FlagSet, command []string) (*request, error) {
	r := &request{options: *o, command: command}
	if r.singleWorker && !flags.Changed("gpus-per-worker") {
		r.gpusPerWorker = r.gpus
	}
	for _, step := range []func() error{
		r.readCommand, r.checkNames, r.checkGPUs, r.readModel, r.readResources, r.checkDurations, r.readVariables, r.checkExcludes,
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (r *request) readCommand() (err error) {
	switch {
	case len(r.command) == 0 || r.command[0] == "":
		return errors.New("name the command to run after --, as in: -- python train.py")
	case len(r.command) == 1 && strings.ContainsAny(r.command[0], " \t\n"):
		return fmt.Errorf("the command %q is a single word: leave out the quotes, or put sh -c before it", r.command[0])
	}
	r.entrypoint, err = entrypointOf(r.command)
	return err
}

func (r *request) checkNames() error {
	if r.image == "" || strings.ContainsAny(r.image, " \t\r\n") {
		return errors.New("--image must name an image that has Ray, such as rayproject/ray:2.60.0-gpu, and must come before the command")
	}
	for _, name := range []struct {
		flag, value string
		mistakes    func(string) []string
	}{
		{"queue", r.queue, validation.IsValidLabelValue},
		{"priority-class", r.priorityClass, validation.IsValidLabelValue},
		{"service-account", r.serviceAccount, validation.IsDNS1123Subdomain},
	} {
		if mistakes := name.mistakes(name.value); name.value != "" && len(mistakes) > 0 {
			return fmt.Errorf("--%s %q is not a valid name: %s", name.flag, name.value, mistakes[0])
		}
	}
	return nil
}

func (r *request) checkGPUs() error {
	switch {
	case r.gpus < 1 || r.gpus > maxGPUs:
		return fmt.Errorf("--gpus must be between 1 and %d", maxGPUs)
	case r.gpusPerWorker < 1:
		return errors.New("--gpus-per-worker must be at least 1")
	case r.gpus%r.gpusPerWorker != 0:
		return fmt.Errorf("--gpus is the total, and must be a multiple of --gpus-per-worker, but %d is no multiple of %d", r.gpus, r.gpusPerWorker)
	case r.singleWorker && r.workers() > 1:
		return errors.New("--single-worker puts all GPUs on one worker: leave out --gpus-per-worker")
	}
	return nil
}

// readModel refuses an unknown model, because the job would get any GPU.
func (r *request) readModel() error {
	if r.gpuModel == "" {
		return nil
	}
	known := models.Known()
	k := slices.IndexFunc(known, func(model string) bool { return strings.EqualFold(model, r.gpuModel) })
	if k < 0 {
		return fmt.Errorf("--gpu-model %q is not known: use one of %s", r.gpuModel, strings.Join(known, ", "))
	}
	r.gpuModel = known[k]
	return nil
}

func (r *request) readResources() (err error) {
	r.workerCPU = *resource.NewQuantity(cpusPerGPU*int64(r.gpusPerWorker), resource.DecimalSI)
	r.workerMemory = *resource.NewQuantity(memoryPerGPU*int64(r.gpusPerWorker), resource.BinarySI)
	if r.cpus != "" {
		if r.workerCPU, err = resource.ParseQuantity(r.cpus); err != nil || r.workerCPU.Sign() <= 0 || !cpuAmount.MatchString(r.cpus) {
			return fmt.Errorf("--cpus %q must be a positive number without a unit, such as 6", r.cpus)
		}
	}
	if r.memory != "" {
		if r.workerMemory, err = resource.ParseQuantity(r.memory); err != nil || r.workerMemory.CmpInt64(minMemory) < 0 {
			return fmt.Errorf("--memory %q must be at least 256Mi, with a unit as in 24Gi", r.memory)
		}
	}
	return nil
}

func (r *request) checkDurations() error {
	for _, d := range []struct{ flag, value, annotation string }{
		{"time", r.runtime, v1alpha1.ExpectedRuntimeAnnotation},
		{"checkpoint-interval", r.checkpointInterval, v1alpha1.CheckpointIntervalAnnotation},
	} {
		valid := lint.Keys[d.annotation].Values
		switch duration, err := v1alpha1.ParseDuration(d.value); {
		case d.value == "":
		case err != nil || !valid.Pattern.MatchString(d.value):
			return fmt.Errorf("--%s %q must be %s", d.flag, d.value, valid.Want)
		case duration <= 0:
			return fmt.Errorf("--%s must be longer than 0s: leave it out if you do not know it", d.flag)
		}
	}
	return nil
}

// readVariables never quotes a value in its errors, because values are often credentials. A word that is no valid name may be one too.
func (r *request) readVariables() error {
	r.env = map[string]string{}
	for k, variable := range r.variables {
		name, value, hasValue := strings.Cut(variable, "=")
		if len(validation.IsCIdentifier(name)) > 0 || len(validation.IsConfigMapKey(variableKey(name))) > 0 {
			return fmt.Errorf("--env number %d must be NAME=VALUE or NAME, where NAME has only letters, digits and underscores", k+1)
		}
		if !hasValue {
			if value, hasValue = os.LookupEnv(name); !hasValue {
				return fmt.Errorf("--env %s is not set in your environment: export it, or pass %[1]s=VALUE", name)
			}
		}
		if !utf8.ValidString(value) {
			return fmt.Errorf("the value of --env %s is not UTF-8, which containers require: encode it, for example with base64", name)
		}
		r.env[name] = value
	}
	return nil
}

func (r *request) checkExcludes() error {
	for _, pattern := range r.excludes {
		for part := range strings.SplitSeq(filepath.ToSlash(pattern), "/") {
			if _, err := path.Match(part, ""); err != nil {
				return fmt.Errorf("--exclude %q: %w", pattern, err)
			}
		}
	}
	return nil
}
