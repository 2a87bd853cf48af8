package localcluster

import (
	"os/exec"
	"runtime"
)

// launcher starts all children of a cluster from one operating system thread.
//
// The kernel sends a child its parent-death signal when the thread that forked it ends, and not when the whole process does. The Go runtime
// may end threads at any time, except for a thread that a running goroutine has locked.
type launcher struct {
	requests chan launch
}

type launch struct {
	cmd  *exec.Cmd
	done chan error
}

func newLauncher() *launcher {
	l := &launcher{requests: make(chan launch)}
	go l.run()
	return l
}

// run never unlocks its thread. The thread therefore lives until close is called, and ends together with this goroutine.
func (l *launcher) run() {
	runtime.LockOSThread()
	for r := range l.requests {
		r.done <- r.cmd.Start()
	}
}

func (l *launcher) start(cmd *exec.Cmd) error {
	done := make(chan error, 1)
	l.requests <- launch{cmd: cmd, done: done}
	return <-done
}

// close ends the thread, which kills every child that is still running.
func (l *launcher) close() {
	close(l.requests)
}
