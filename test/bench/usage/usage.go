// Package usage measures processor time and memory.
package usage

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// LiveHeap returns the bytes in use after a garbage collection.
func LiveHeap() float64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// Processor returns the processor time of the whole process while a function runs. On a busy machine, it varies much
// less than the time that passes.
func Processor(f func()) time.Duration { return timeOn(unix.CLOCK_PROCESS_CPUTIME_ID, f) }

// Thread is Processor without the garbage collection that runs in the background. It is how long the function takes if
// it does not wait for a processor.
func Thread(f func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	return timeOn(unix.CLOCK_THREAD_CPUTIME_ID, f)
}

func timeOn(clock int32, f func()) time.Duration {
	var before, after unix.Timespec
	_ = unix.ClockGettime(clock, &before) // fails only for unknown clocks
	f()
	_ = unix.ClockGettime(clock, &after)
	return time.Duration(after.Nano() - before.Nano())
}

// OfProcess returns the processor time that another process has used so far, or 0 if there is no such process.
func OfProcess(pid int) time.Duration {
	if pid == 0 {
		return 0
	}
	// This is how clock_getcpuclockid(3) makes the ID of the clock on Linux.
	const scheduled = 2
	var t unix.Timespec
	if unix.ClockGettime(int32(^pid<<3|scheduled), &t) != nil { //nolint:gosec // Process IDs have at most 22 bits.
		return 0
	}
	return time.Duration(t.Nano())
}
