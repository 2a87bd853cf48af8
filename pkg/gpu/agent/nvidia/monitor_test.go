//go:build cgo

package nvidia

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	"github.com/NVIDIA/go-nvml/pkg/nvml/mock"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// node is a node whose driver a test controls.
type node struct {
	gpus    []*device
	err     nvml.Return // err is returned by every call to the driver.
	hangs   time.Duration
	events  []nvml.EventData // events have not been delivered yet.
	changes []change         // changes are sorted by time.
	reports []v1alpha1.GPUNodeReport
}

// change is applied to the node at the first call to the driver after a given time.
type change struct {
	after time.Duration
	apply func(n *node)
}

type device struct {
	uuid    string
	err     nvml.Return // err is returned when the device is opened.
	defect  bool        // defect means that its memory rows cannot be remapped.
	slow    uint64      // slow holds the reasons for a reduced speed.
	working []uint32    // working lists the processes that use the device.
	samples nvml.Return // samples is the result of asking for the usage per process.
	listing nvml.Return // listing is the result of asking for the processes.

	action *nvml.DeviceGpuRecoveryAction // action is nil if the driver is too old to report it.
}

// newNode returns a node with healthy GPUs, modeled on g5 instances: https://aws.amazon.com/ec2/instance-types/g5
func newNode(gpus int) *node {
	n := &node{}
	for k := range gpus {
		n.gpus = append(n.gpus, &device{uuid: fmt.Sprintf("GPU-%d", k)})
	}
	return n
}

// endedProcess is the ID of a process whose pod cannot be found.
const endedProcess = 404

// run runs a monitor for some time.
func (n *node) run(t *testing.T, last *v1alpha1.GPUNodeReport, d time.Duration) v1alpha1.GPUNodeReport {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	podOf := func(pid uint32) types.UID {
		if pid == endedProcess {
			return ""
		}
		return types.UID(fmt.Sprintf("pod-%d", pid))
	}
	New(n.library(), "boot-1", last, podOf, slog.New(slog.DiscardHandler)).Run(ctx, func(r v1alpha1.GPUNodeReport) {
		n.reports = append(n.reports, r)
	})
	time.Sleep(interval) // Let the last call to the driver return.
	synctest.Wait()      // That call must finish before the test changes the node again.
	if len(n.reports) == 0 {
		t.Fatal("the monitor reported nothing")
	}
	return n.reports[len(n.reports)-1]
}

func (n *node) library() nvml.Interface {
	began := time.Now()
	update := func() {
		for len(n.changes) > 0 && time.Since(began) >= n.changes[0].after {
			n.changes[0].apply(n)
			n.changes = n.changes[1:]
		}
	}
	return &mock.Interface{
		InitFunc: func() nvml.Return {
			update()
			return n.err
		},
		ShutdownFunc: func() nvml.Return { return nvml.SUCCESS },
		EventSetCreateFunc: func() (nvml.EventSet, nvml.Return) {
			return &mock.EventSet{WaitFunc: n.wait, FreeFunc: func() nvml.Return { return nvml.SUCCESS }}, nvml.SUCCESS
		},
		SystemGetDriverVersionFunc: func() (string, nvml.Return) { return "580.95.05", nvml.SUCCESS },
		DeviceGetCountFunc: func() (int, nvml.Return) {
			update()
			time.Sleep(n.hangs)
			return len(n.gpus), n.err
		},
		DeviceGetHandleByIndexFunc: func(index int) (nvml.Device, nvml.Return) {
			return n.gpus[index].handle(index), n.gpus[index].err
		},
	}
}

func (n *node) wait(milliseconds uint32) (nvml.EventData, nvml.Return) {
	if len(n.events) == 0 {
		time.Sleep(time.Duration(milliseconds) * time.Millisecond)
		return nvml.EventData{}, nvml.ERROR_TIMEOUT
	}
	event := n.events[0]
	n.events = n.events[1:]
	return event, nvml.SUCCESS
}

func busID(index int) (info nvml.PciInfo) {
	for k, c := range fmt.Sprintf("00000000:00:%02X.0", index) {
		info.BusId[k] = int8(c)
	}
	return info
}

// handle returns a mock of the device. GPUs 0 and 1 are connected by NVLink.
func (d *device) handle(index int) nvml.Device {
	return &mock.Device{
		GetUUIDFunc:       func() (string, nvml.Return) { return d.uuid, nvml.SUCCESS },
		GetNameFunc:       func() (string, nvml.Return) { return "NVIDIA A10G", nvml.SUCCESS },
		GetMemoryInfoFunc: func() (nvml.Memory, nvml.Return) { return nvml.Memory{Total: 24 << 30}, nvml.SUCCESS },
		GetMigModeFunc:    func() (int, int, nvml.Return) { return 0, 0, nvml.ERROR_NOT_SUPPORTED },
		GetPciInfoFunc:    func() (nvml.PciInfo, nvml.Return) { return busID(index), nvml.SUCCESS },
		GetNvLinkStateFunc: func(link int) (nvml.EnableState, nvml.Return) {
			if link > 0 || index > 1 {
				return nvml.FEATURE_DISABLED, nvml.ERROR_NOT_SUPPORTED
			}
			return nvml.FEATURE_ENABLED, nvml.SUCCESS
		},
		GetNvLinkRemotePciInfoFunc: func(int) (nvml.PciInfo, nvml.Return) { return busID(1 - index), nvml.SUCCESS },
		GetSupportedEventTypesFunc: func() (uint64, nvml.Return) { return nvml.EventTypeAll, nvml.SUCCESS },
		RegisterEventsFunc:         func(uint64, nvml.EventSet) nvml.Return { return nvml.SUCCESS },
		GetRemappedRowsFunc: func() (int, int, bool, bool, nvml.Return) {
			return 0, 0, false, d.defect, nvml.SUCCESS
		},
		GetFieldValuesFunc: func(values []nvml.FieldValue) nvml.Return {
			if d.action == nil || values[0].FieldId != nvml.FI_DEV_GET_GPU_RECOVERY_ACTION {
				values[0].NvmlReturn = uint32(nvml.ERROR_NOT_SUPPORTED)
			} else {
				binary.NativeEndian.PutUint32(values[0].Value[:], uint32(*d.action))
			}
			return nvml.SUCCESS
		},
		GetCurrentClocksThrottleReasonsFunc: func() (uint64, nvml.Return) {
			return d.slow | nvml.ClocksEventReasonSwPowerCap, nvml.SUCCESS
		},
		GetProcessUtilizationFunc: func(uint64) (samples []nvml.ProcessUtilizationSample, result nvml.Return) {
			for _, pid := range d.working {
				samples = append(samples, nvml.ProcessUtilizationSample{Pid: pid, SmUtil: 50})
			}
			return append(samples, nvml.ProcessUtilizationSample{Pid: 99}), d.samples
		},
		GetComputeRunningProcessesFunc: func() ([]nvml.ProcessInfo, nvml.Return) {
			if d.listing != nvml.SUCCESS {
				return nil, d.listing
			}
			return []nvml.ProcessInfo{{Pid: 99}}, nvml.SUCCESS
		},
	}
}

func (n *node) event(kind, data uint64, index int) {
	n.events = append(n.events, nvml.EventData{Device: n.gpus[index].handle(index), EventType: kind, EventData: data})
}

func TestInventory(t *testing.T) {
	for instanceType, gpus := range map[string]int{
		"g5.xlarge": 1, "g5.2xlarge": 1, "g5.4xlarge": 1, "g5.8xlarge": 1, "g5.16xlarge": 1,
		"g5.12xlarge": 4, "g5.24xlarge": 4, "g5.48xlarge": 8,
	} {
		t.Run(instanceType, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				report := newNode(gpus).run(t, nil, time.Second)
				if len(report.GPUs) != gpus || report.Problem != "" ||
					report.DriverVersion != "580.95.05" || report.BootID != "boot-1" {
					t.Fatalf("got %+v", report)
				}
				first := report.GPUs[0]
				if first.UUID != "GPU-0" || first.Model != "NVIDIA A10G" ||
					first.Memory.String() != "24Gi" || first.MIGEnabled {
					t.Errorf("got %+v", first)
				}
				if gpus > 1 && (!slices.Equal(first.NVLinkPeers, []string{"GPU-1"}) ||
					!slices.Equal(report.GPUs[1].NVLinkPeers, []string{"GPU-0"}) || report.GPUs[2].NVLinkPeers != nil) {
					t.Errorf("NVLink: got %+v", report.GPUs)
				}
			})
		})
	}
}

func TestFaults(t *testing.T) {
	for name, tt := range map[string]struct {
		changes []func(n *node) // One change is applied each minute.
		want    []string        // want lists the problems and slowdowns of the GPUs.
	}{
		"none": {nil, []string{"", ""}},
		"fell off the bus": {[]func(*node){func(n *node) { n.event(nvml.EventTypeXidCriticalError, 79, 1) }},
			[]string{"", "XID 79"}},
		"error of the program": {[]func(*node){func(n *node) { n.event(nvml.EventTypeXidCriticalError, 31, 1) }},
			[]string{"", ""}},
		"unavailable": {[]func(*node){func(n *node) { n.event(nvml.EventTypeGpuUnavailableError, 0, 0) }},
			[]string{unavailable, ""}},
		"recovered": {[]func(*node){
			func(n *node) { n.event(nvml.EventTypeGpuUnavailableError, 0, 0) },
			asking(nvml.GPU_RECOVERY_ACTION_NONE),
		}, []string{"", ""}},
		"gone": {[]func(*node){func(n *node) { n.gpus = n.gpus[:1] }},
			[]string{"", "the driver no longer finds it"}},
		"lost while read": {[]func(*node){func(n *node) { n.gpus[1].err = nvml.ERROR_GPU_IS_LOST }},
			[]string{"", "open GPU 1: ERROR_GPU_IS_LOST"}},
		"defective memory": {[]func(*node){func(n *node) { n.gpus[0].defect = true }},
			[]string{"defective memory rows cannot be replaced", ""}},
		"too hot": {
			[]func(*node){func(n *node) { n.gpus[0].slow = nvml.ClocksThrottleReasonHwThermalSlowdown }},
			[]string{"too hot", ""},
		},
		"cooled down": {[]func(*node){
			func(n *node) { n.gpus[0].slow = nvml.ClocksThrottleReasonHwThermalSlowdown },
			func(*node) {},
			func(n *node) { n.gpus[0].slow = 0 },
		}, []string{"", ""}},
		"weak power supply": {
			[]func(*node){func(n *node) { n.gpus[1].slow = nvml.ClocksThrottleReasonHwPowerBrakeSlowdown }},
			[]string{"", "limited by its power supply"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(2)
				for k, apply := range tt.changes {
					n.changes = append(n.changes, change{time.Duration(k+1) * time.Minute, apply})
				}
				report := n.run(t, nil, 5*time.Minute)
				var got []string
				for _, g := range report.GPUs {
					got = append(got, g.Problem+g.Slowdown)
				}
				if !slices.Equal(got, tt.want) || report.DriverError != "" {
					t.Errorf("got %q, and driver error %q; want %q", got, report.DriverError, tt.want)
				}
			})
		})
	}
}

// asking changes the recovery action of the first GPU. The event does not include the new action.
func asking(action nvml.DeviceGpuRecoveryAction) func(*node) {
	return func(n *node) {
		n.gpus[0].action = &action
		n.event(nvml.EventTypeGpuRecoveryAction, 0, 0)
		n.event(nvml.EventTypeXidCriticalError, 154, 0)
	}
}

func TestRecovery(t *testing.T) {
	failing := func(xid uint64) func(*node) {
		return func(n *node) { n.event(nvml.EventTypeXidCriticalError, xid, 0) }
	}
	none, reset := asking(nvml.GPU_RECOVERY_ACTION_NONE), asking(nvml.GPU_RECOVERY_ACTION_GPU_RESET)
	type changes []func(*node)
	for name, tt := range map[string]struct {
		changes changes
		want    fault
	}{
		"no action": {changes{none, failing(48)}, fault{}},
		"error, then action": {changes{none, failing(48), reset},
			fault{"XID 48; " + asksFor + "a reset of the GPU", "Reset"}},
		"action, then error": {changes{reset, failing(48)},
			fault{"XID 48; " + asksFor + "a reset of the GPU", "Reset"}},
		"after the reset": {changes{failing(48), reset, none}, fault{}},
		"reboot": {changes{asking(nvml.GPU_RECOVERY_ACTION_NODE_REBOOT)},
			fault{asksFor + "a reboot of the node", "Reboot"}},
		"drain": {changes{asking(nvml.GPU_RECOVERY_ACTION_DRAIN_AND_RESET)},
			fault{asksFor + "a reset when its programs have ended", "Drain"}},
		"unknown action":       {changes{asking(99)}, fault{asksFor + "recovery action 99", "Investigate"}},
		"old driver, program":  {changes{failing(94), failing(69)}, fault{}},
		"old driver, unclear":  {changes{failing(109)}, fault{"XID 109", "Investigate"}},
		"old driver, hardware": {changes{failing(79), failing(109)}, fault{"XID 79", "Reboot"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(2)
				for k, apply := range tt.changes {
					n.changes = append(n.changes, change{time.Duration(k+1) * interval, apply})
				}
				first := n.run(t, nil, 5*time.Minute)
				for restarts, report := range []v1alpha1.GPUNodeReport{first, n.run(t, &first, time.Minute)} {
					if g := report.GPUs; (fault{g[0].Problem, g[0].Recovery}) != tt.want || g[1].Problem != "" {
						t.Errorf("after %d restarts: got %+v, want %+v", restarts, g, tt.want)
					}
				}
			})
		})
	}
}

// The driver reports a critical error only once, and does not repeat it for an agent that has restarted.
func TestRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(2)
		n.event(nvml.EventTypeXidCriticalError, 79, 1)
		n.gpus[0].working = []uint32{7}
		last := n.run(t, nil, time.Minute)
		n.gpus[0].working = nil
		got := n.run(t, &last, time.Minute)
		if got.GPUs[1].Problem != "XID 79" || !slices.Equal(got.ActivePods, []types.UID{"pod-7"}) {
			t.Errorf("after a restart of the agent: got %+v", got)
		}
		last.BootID = "boot-0"
		if got := n.run(t, &last, time.Minute); got.Problem != "" || got.ActivePods != nil {
			t.Errorf("after a restart of the node: got %+v", got)
		}
	})
}

func TestDriverErrors(t *testing.T) {
	t.Run("not loaded at first", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			n := newNode(1)
			n.err = nvml.ERROR_DRIVER_NOT_LOADED
			n.changes = []change{{time.Minute, func(n *node) { n.err = nvml.SUCCESS }}}
			began := time.Now()
			last := n.run(t, nil, 2*time.Minute)
			if last.Problem != "" || last.DriverErrorSince != nil || len(last.GPUs) != 1 {
				t.Errorf("at the end: got %+v", last)
			}
			first := n.reports[0]
			if !strings.Contains(first.DriverError, "ERROR_DRIVER_NOT_LOADED") ||
				!first.DriverErrorSince.Time.Equal(began) || first.Problem != first.DriverError {
				t.Errorf("at first: got %+v", first)
			}
		})
	})
	t.Run("hangs", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			n := newNode(1)
			n.changes = []change{
				{time.Minute, func(n *node) { n.hangs = 2 * time.Minute }},
				{3 * time.Minute, func(n *node) { n.hangs = 0 }},
			}
			last := n.run(t, nil, 5*time.Minute)
			if last.Problem != "" || len(last.GPUs) != 1 {
				t.Errorf("at the end: got %+v", last)
			}
			k := slices.IndexFunc(n.reports, func(r v1alpha1.GPUNodeReport) bool { return r.DriverError != "" })
			if k < 0 || n.reports[k].Problem != "NVIDIA's driver does not answer" ||
				len(n.reports[k].GPUs) != 1 || n.reports[k].DriverErrorSince == nil {
				t.Errorf("while the driver hangs: got %+v", n.reports)
			}
		})
	})
}

func TestActivePods(t *testing.T) {
	stop := func(n *node) { n.gpus[0].working = nil }
	for name, tt := range map[string]struct {
		gpu     device
		changes []change
		want    []types.UID
	}{
		"works":              {device{working: []uint32{7, 8}}, nil, []types.UID{"pod-7", "pod-8"}},
		"worked a while ago": {device{working: []uint32{7}}, []change{{5 * time.Minute, stop}}, []types.UID{"pod-7"}},
		"worked long ago":    {device{working: []uint32{7}}, []change{{time.Minute, stop}}, nil},
		"never worked":       {device{samples: nvml.ERROR_NOT_FOUND}, nil, nil},
		"unknown, with MIG":  {device{samples: nvml.ERROR_NOT_SUPPORTED}, nil, []types.UID{"pod-99"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := &node{gpus: []*device{&tt.gpu}, changes: tt.changes}
				if got := n.run(t, nil, 12*time.Minute).ActivePods; !slices.Equal(got, tt.want) {
					t.Errorf("got %q, want %q", got, tt.want)
				}
			})
		})
	}
}

func TestUtilization(t *testing.T) {
	stop := func(n *node) { n.gpus[0].working = nil }
	for name, tt := range map[string]struct {
		samples nvml.Return
		changes []change
		want    string
	}{
		"a pod with two GPUs":      {want: "&{map[pod-7:100 pod-8:50]}"},
		"half of the last minute":  {changes: []change{{90 * time.Second, stop}}, want: "&{map[pod-7:75 pod-8:25]}"},
		"before the last minute":   {changes: []change{{time.Minute, stop}}, want: "&{map[pod-7:50]}"},
		"not measured per process": {samples: nvml.ERROR_NOT_SUPPORTED, want: "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(2)
				n.gpus[0].working, n.gpus[1].working = []uint32{7, 8}, []uint32{7}
				n.gpus[0].samples, n.changes = tt.samples, tt.changes
				if got := fmt.Sprint(n.run(t, nil, 140*time.Second).Utilization); got != tt.want {
					t.Errorf("got %s, want %s", got, tt.want)
				}
			})
		})
	}
}

func TestUnknownUse(t *testing.T) {
	repair := func(n *node) { n.gpus[0].samples = nvml.SUCCESS }
	for name, tt := range map[string]struct {
		gpu     device
		changes []change
		unknown bool
	}{
		"in use":                   {device{working: []uint32{7}}, nil, false},
		"not in use":               {device{samples: nvml.ERROR_NOT_FOUND}, nil, false},
		"MIG without privileges":   {device{samples: nvml.ERROR_NOT_SUPPORTED, listing: nvml.ERROR_NO_PERMISSION}, nil, true},
		"a process without a pod":  {device{working: []uint32{endedProcess}}, nil, true},
		"the GPU cannot be opened": {device{err: nvml.ERROR_NO_PERMISSION}, nil, true},
		"a recent error":           {device{samples: nvml.ERROR_UNKNOWN}, []change{{5 * time.Minute, repair}}, true},
		"an error long ago":        {device{samples: nvml.ERROR_UNKNOWN}, []change{{time.Minute, repair}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := &node{gpus: []*device{&tt.gpu}, changes: tt.changes}
				got := n.run(t, nil, 12*time.Minute)
				if strings.Contains(got.Problem, "is unknown") != tt.unknown {
					t.Errorf("got the problem %q, want the use to be unknown: %t", got.Problem, tt.unknown)
				}
				if got.DriverError != "" || len(got.GPUs) > 0 && got.GPUs[0].Problem != "" {
					t.Errorf("the node is reported as unhealthy: %+v", got)
				}
			})
		})
	}
}

// TestDriver prints what the driver of this machine reports.
func TestDriver(t *testing.T) {
	if os.Getenv("CAPMGR_NVML") == "" {
		t.Skip("requires an NVIDIA GPU: run make test-nvml")
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	podOf := func(pid uint32) types.UID { return PodOf("/proc", pid) }
	New(nvml.New(), "boot", nil, podOf, slog.New(slog.NewTextHandler(t.Output(), nil))).Run(ctx, func(
		r v1alpha1.GPUNodeReport,
	) {
		if r.Problem != "" || r.DriverVersion == "" || len(r.GPUs) == 0 {
			t.Errorf("got %+v", r)
		}
		t.Logf("driver %s", r.DriverVersion)
		for _, g := range r.GPUs {
			t.Logf("%s: %s with %s of memory, NVLink to %d GPUs, MIG %v, %s", g.UUID, g.Model,
				g.Memory.String(), len(g.NVLinkPeers), g.MIGEnabled, cmp.Or(g.Slowdown, "normal speed"))
		}
		cancel()
	})
}
