package fakeaws

import (
	"context"
	"time"
)

// startBoot schedules the steps by which an instance becomes a node with GPUs. All times are fixed at the launch. If
// the API server delays one step, the next step is delayed only because the steps must keep their order.
func (w *state) startBoot(i *instance) {
	now := w.clock.Now()
	d := i.group.delays
	if f := w.faults.triggerInstanceFault(BootDelays, i.group, now); f != nil {
		d = f.Delays.over(d)
	}
	i.neverJoins = w.faults.triggerInstanceFault(NeverJoins, i.group, now) != nil
	i.noGPUs = w.faults.triggerInstanceFault(NoGPUs, i.group, now) != nil
	launch := d.Launch.of() + w.jitter(d)
	ready := launch + d.Ready.of() + w.jitter(d)
	gpu := ready + d.GPU.of() + w.jitter(d)
	w.during(i, launch+i.group.cfg.LifecycleHooks.of(), w.inService)
	w.continueBoot(i, ready, gpu)
}

// continueBoot schedules the steps that make an instance a node, as soon as no fault stalls its boot.
func (w *state) continueBoot(i *instance, ready, gpu time.Duration) {
	if w.faults.triggerInstanceFault(StalledBoot, i.group, w.clock.Now()) != nil {
		w.during(i, time.Second, func(i *instance) { w.continueBoot(i, ready, gpu) })
		return
	}
	w.during(i, ready, w.join)
	w.during(i, gpu, w.advertise)
}

func (w *state) jitter(d Delays) time.Duration {
	spread := d.Spread.of()
	if spread <= 0 {
		return 0
	}
	return time.Duration(w.rng.Int63n(int64(spread)))
}

// during runs f after d, unless the instance is being terminated by then.
func (w *state) during(i *instance, d time.Duration, f func(*instance)) {
	i.stops = append(i.stops, w.clock.AfterFunc(d, func() {
		w.locked(func() {
			if i.Alive() {
				f(i)
			}
		})
	}))
}

func (w *state) stopTimers(i *instance) {
	for _, stop := range i.stops {
		stop()
	}
	i.stops = nil
}

func (w *state) inService(i *instance) {
	now := w.clock.Now()
	i.State, i.InServiceAt = InService, &now
	i.launch.finish(now, "Successful")
}

func (w *state) join(i *instance) {
	if i.neverJoins {
		return
	}
	i.joining = true
	w.step(i.boot, i, "join", func(ctx context.Context, n Nodes, view Instance) error { return n.Join(ctx, view) },
		func(now time.Time) { i.ReadyAt = &now })
}

func (w *state) advertise(i *instance) {
	if i.neverJoins || i.noGPUs || i.Node.Shape.GPUs == 0 {
		return
	}
	w.step(i.boot, i, "advertise GPUs", func(ctx context.Context, n Nodes, view Instance) error {
		return n.AdvertiseGPUs(ctx, view)
	},
		func(now time.Time) { i.GPUAt = &now })
}

// step runs a node operation in the background, after the instance's earlier ones. If it succeeds, step notes when it began, because a
// watch can show the result before the response arrives. Without Kubernetes the operation takes no time.
func (w *state) step(
	ctx context.Context, i *instance, what string,
	run func(context.Context, Nodes, Instance) error, done func(time.Time),
) {
	if w.nodes == nil {
		done(w.clock.Now())
		return
	}
	previous, finished := i.last, make(chan struct{})
	i.last = finished
	view := i.Instance
	w.steps.Go(func() {
		defer close(finished)
		if previous != nil {
			<-previous
		}
		began := w.clock.Now()
		if err := run(ctx, w.nodes, view); err != nil {
			w.log.Info("Node step ended without success",
				"step", what, "node", view.NodeName, "instance", view.ID, "error", err)
			return
		}
		w.locked(func() { done(began) })
	})
}
