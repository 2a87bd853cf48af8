//go:build cgo

package nvidia

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

const (
	// interval is the time between two readings, if the driver reports no error before.
	interval = 15 * time.Second
	// driverTimeout is how long a reading may take. A driver that hangs may never return.
	driverTimeout = 30 * time.Second
	// activeFor is how long a pod counts as active after it has used a GPU.
	activeFor = 10 * time.Minute
	// slowdownFor is how long a GPU must be slowed down before that is reported: short peaks are normal.
	slowdownFor = time.Minute
)

// Monitor reads the GPUs of a node. Run it.
type Monitor struct {
	lib   nvml.Interface
	podOf func(pid uint32) types.UID
	log   *slog.Logger

	bootID string
	gpus   []*gpu                  // every one that was found since the node booted
	active map[types.UID]time.Time // when the pods used a GPU for the last time

	driverVersion    string
	driverErrorSince *metav1.Time
	events           nvml.EventSet // nil until the library is initialized
}

// gpu is a GPU and what is remembered of it between readings.
type gpu struct {
	v1alpha1.GPU

	busID       string
	lastError   fault // a critical one; it lasts until the recovery action is None, or the node boots again
	lastErrorAt time.Time
	slowSince   time.Time // zero if it is not slowed down
	seenUsage   uint64    // time stamp of the last sample of the use by processes, in microseconds
}

// New returns a monitor. It continues the last report of the node, if that is from the same boot: critical errors are
// reported only once by the driver. podOf returns the pod of a process, "" if it belongs to none.
func New(
	lib nvml.Interface, bootID string, last *v1alpha1.GPUNodeReport, podOf func(pid uint32) types.UID, log *slog.Logger,
) *Monitor {
	m := &Monitor{lib: lib, podOf: podOf, log: log, bootID: bootID, active: map[types.UID]time.Time{}}
	if last == nil || last.BootID != bootID {
		return m
	}
	for _, g := range last.GPUs {
		m.gpus = append(m.gpus, &gpu{GPU: g, lastError: reportedError(g)})
	}
	for _, uid := range last.ActivePods {
		m.active[uid] = time.Now()
	}
	return m
}

// Run calls report with each reading, until the context ends. If the driver does not answer, report is told so, and
// again when it does.
func (m *Monitor) Run(ctx context.Context, report func(v1alpha1.GPUNodeReport)) {
	readings := make(chan v1alpha1.GPUNodeReport)
	go func() { // a call of the driver may never return
		for ctx.Err() == nil {
			select {
			case readings <- m.read():
				m.awaitEvent(ctx)
			case <-ctx.Done():
			}
		}
	}()
	last := v1alpha1.GPUNodeReport{BootID: m.bootID}
	for {
		select {
		case last = <-readings:
		case <-time.After(interval + driverTimeout):
			if last.DriverErrorSince == nil {
				last.DriverErrorSince = now()
			}
			last.DriverError = "NVIDIA's driver does not answer"
			last.Problem = last.DriverError
		case <-ctx.Done():
			return
		}
		report(last)
	}
}

// read reads the GPUs once.
func (m *Monitor) read() v1alpha1.GPUNodeReport {
	err := m.readGPUs()
	switch {
	case err == nil:
		m.driverErrorSince = nil
	case m.driverErrorSince == nil:
		m.driverErrorSince = now()
	}
	report := v1alpha1.GPUNodeReport{
		DriverVersion:    m.driverVersion,
		DriverErrorSince: m.driverErrorSince,
		BootID:           m.bootID,
	}
	if err != nil {
		report.DriverError = err.Error()
	}
	for _, g := range m.gpus {
		report.GPUs = append(report.GPUs, g.GPU)
	}
	maps.DeleteFunc(m.active, func(_ types.UID, last time.Time) bool { return time.Since(last) >= activeFor })
	report.ActivePods = slices.Sorted(maps.Keys(m.active))
	report.Problem = report.DriverError
	for _, g := range report.GPUs {
		report.Problem = cmp.Or(report.Problem, g.Problem)
	}
	return report
}

// readGPUs updates the GPUs. It returns an error if the driver cannot be used, and initializes the library anew after
// that.
func (m *Monitor) readGPUs() error {
	if m.events == nil {
		if err := m.initialize(); err != nil {
			return err
		}
	}
	count, result := m.lib.DeviceGetCount()
	if result != nvml.SUCCESS {
		m.shutDown()
		return fmt.Errorf("count the GPUs: %w", result)
	}
	found := map[string]bool{}
	lost := "the driver no longer finds it" // the problem of a GPU that does not tell its UUID
	for index := range count {
		uuid, err := m.readGPU(index)
		if err != nil {
			lost = err.Error()
			m.log.Warn("Failed to read a GPU", "index", index, "err", err)
		}
		found[uuid] = true
	}
	for _, g := range m.gpus {
		if !found[g.UUID] {
			g.setFault(fault{cmp.Or(g.lastError.problem, lost), v1alpha1.RecoveryReboot})
		}
	}
	return nil
}

// now returns the time as the API server stores it: otherwise the same report would look like another one.
func now() *metav1.Time {
	t := metav1.Now().Rfc3339Copy()
	return &t
}

// initialize loads the library, and asks for critical errors.
func (m *Monitor) initialize() error {
	if result := m.lib.Init(); result != nvml.SUCCESS {
		return fmt.Errorf("load NVIDIA's driver: %w", result)
	}
	events, result := m.lib.EventSetCreate()
	if result != nvml.SUCCESS {
		m.shutDown()
		return fmt.Errorf("watch the errors of GPUs: %w", result)
	}
	m.events = events
	m.driverVersion, result = m.lib.SystemGetDriverVersion()
	if result != nvml.SUCCESS {
		m.log.Warn("Failed to read the version of NVIDIA's driver", "err", result)
	}
	return nil
}

// shutDown unloads the library, so that it is initialized anew: the driver may have been replaced.
func (m *Monitor) shutDown() {
	if m.events != nil {
		m.events.Free()
		m.events = nil
	}
	m.lib.Shutdown()
	for _, g := range m.gpus {
		g.busID = "" // asks for its errors again
	}
}

// awaitEvent waits until the next reading is due, or the driver reports an error of a GPU.
func (m *Monitor) awaitEvent(ctx context.Context) {
	if m.events == nil {
		sleep(ctx, interval)
		return
	}
	event, result := m.events.Wait(uint32(interval.Milliseconds()))
	switch result {
	case nvml.SUCCESS:
		m.recordEvent(event)
	case nvml.ERROR_TIMEOUT:
	default: // for example because a GPU is lost, which the next reading finds
		m.log.Warn("Failed to wait for errors of GPUs", "err", result)
		sleep(ctx, interval)
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
