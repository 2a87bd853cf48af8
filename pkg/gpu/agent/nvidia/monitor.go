//go:build cgo

package nvidia

import (
	"cmp"
	"context"
	"errors"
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
	// interval is the time between two readings. An error event from the driver triggers a reading earlier.
	interval = 15 * time.Second
	// driverTimeout is how long a reading may take. A driver that hangs may never return.
	driverTimeout = 30 * time.Second
	// activeFor is how long a pod counts as active after it has used a GPU.
	activeFor = 10 * time.Minute
	// slowdownFor is how long a GPU must be slowed down before that is reported, because short peaks are normal.
	slowdownFor = time.Minute
)

// ErrNoLibrary means that the container lacks NVIDIA's library, which says nothing about the GPUs. A runtime adds the library only when it
// creates a container, so the agent has to exit in order to try again.
var ErrNoLibrary = errors.New("libnvidia-ml.so.1 is missing from this container; " +
	"if this lasts, set the chart value agent.runtimeClassName to NVIDIA's RuntimeClass, which is usually nvidia")

// Monitor reads the GPUs of a node. It does nothing until Run is called.
type Monitor struct {
	lib   nvml.Interface
	podOf func(pid uint32) types.UID
	log   *slog.Logger

	bootID string
	gpus   []*gpu                  // This has every GPU that was found since the node booted.
	active map[types.UID]time.Time // This is when each pod last used a GPU.
	gap    error                   // This is why the use of a GPU last could not be observed.
	gapAt  time.Time
	meter  meter

	driverVersion    string
	driverErrorSince *metav1.Time
	events           nvml.EventSet // It is nil until the library is initialized.
}

// gpu holds the report of a GPU, and what the monitor remembers about it between readings.
type gpu struct {
	v1alpha1.GPU

	busID       string
	lastError   fault // This critical error lasts until the recovery action is None or the node reboots.
	lastErrorAt time.Time
	slowSince   time.Time // It is zero if the GPU is not slowed down.
	seenUsage   uint64    // This is the timestamp of the last process usage sample, in microseconds.
}

// New returns a monitor. If the node's last report is from the same boot, the monitor continues from it, because the driver reports
// each critical error only once. podOf returns the pod that a process belongs to, or "" if there is none.
func New(
	lib nvml.Interface, bootID string, last *v1alpha1.GPUNodeReport, podOf func(pid uint32) types.UID, log *slog.Logger,
) *Monitor {
	m := &Monitor{lib: lib, podOf: podOf, log: log, bootID: bootID, active: map[types.UID]time.Time{}}
	m.meter.reading = map[types.UID]float64{}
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

// Run calls report with each reading until the context ends. If the driver stops answering, Run reports that as an error, and it
// resumes normal reports when the driver answers again. The only error that it returns is ErrNoLibrary.
func (m *Monitor) Run(ctx context.Context, report func(v1alpha1.GPUNodeReport)) error {
	readings, lacksLibrary := make(chan v1alpha1.GPUNodeReport), make(chan struct{})
	go func() { // The readings need their own goroutine, because a call to the driver may never return.
		for ctx.Err() == nil {
			err := m.readGPUs()
			if errors.Is(err, nvml.ERROR_LIBRARY_NOT_FOUND) {
				close(lacksLibrary)
				return
			}
			select {
			case readings <- m.reportOf(err):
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
		case <-lacksLibrary:
			return ErrNoLibrary
		case <-ctx.Done():
			return nil
		}
		report(last)
	}
}

// reportOf returns the report after a reading with the given result.
func (m *Monitor) reportOf(err error) v1alpha1.GPUNodeReport {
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
	report.Utilization = m.meter.finishReading(report.ActivePods)
	report.Problem = report.DriverError
	for _, g := range report.GPUs {
		report.Problem = cmp.Or(report.Problem, g.Problem)
	}
	report.Problem = cmp.Or(report.Problem, m.unknownUse())
	return report
}

// readGPUs updates the state of all GPUs. It returns an error if the driver cannot be used. The next call then initializes the library
// again.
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
	lost := "the driver no longer finds it" // This is the problem to report for a GPU whose UUID is not found.
	for index := range count {
		uuid, err := m.readGPU(index)
		if err != nil {
			lost = err.Error()
			m.recordGap(err)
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

// now returns the current time with the precision that the API server stores. Otherwise, an unchanged report would look different.
func now() *metav1.Time {
	t := metav1.Now().Rfc3339Copy()
	return &t
}

// initialize loads the library, and creates the event set for critical errors.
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

// shutDown unloads the library so that it is initialized again, because the driver may have been replaced.
func (m *Monitor) shutDown() {
	if m.events != nil {
		m.events.Free()
		m.events = nil
	}
	m.lib.Shutdown()
	for _, g := range m.gpus {
		g.busID = "" // This makes the next reading subscribe to the GPU's errors again.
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
	default: // One possible cause is a lost GPU, which the next reading will find.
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
