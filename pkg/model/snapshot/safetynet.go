package snapshot

// Guess is something that capmgr does to a RayJob without knowing whether its program survives it.
type Guess string

// These are the guesses. They are stored in an annotation of the RayJob.
const (
	ShortStart  Guess = "short-start"  // The job starts with fewer workers than its replicas.
	SpotNode    Guess = "spot-node"    // One of its Spot nodes is about to be interrupted, or would end without a notice.
	TakenWorker Guess = "taken-worker" // It loses a busy worker, and is not suspended.
)

// SafetyNet is the one retry that capmgr adds to the backoffLimit of a RayJob before its first guess. With the zero value, there has been
// no guess, and the retry can be added.
type SafetyNet struct {
	// Guess is what the retry was added for. It is empty if the job has no such retry, and has not used one.
	Guess Guess
	// IsUsed is true if the job has failed after a guess, and KubeRay has run it again.
	IsUsed bool
	// HasOwnRetry is true if the net is used, and KubeRay would still retry the job.
	HasOwnRetry bool
	// NeedsSpot is true if the job's budget could never pay for the workers of its first run on demand, and it had Spot nodes then.
	NeedsSpot bool
	// HasDeadline is true if the job has an activeDeadlineSeconds. No retry helps a job that exceeds it.
	HasDeadline bool
	// Obstacle says why capmgr cannot add the retry, and what to change.
	Obstacle string
}

// FirstRun describes the run of a RayJob about which capmgr has guessed.
type FirstRun struct {
	// Workers has the most pods that each worker group had at a time, without opportunistic ones. It is replaced and never modified.
	Workers map[string]int `json:"workers,omitempty"`
	HadSpot bool           `json:"hadSpot,omitempty"`
}

// IsAvailable reports whether the job would run again after a wrong guess.
func (n SafetyNet) IsAvailable() bool { return !n.IsUsed && n.Obstacle == "" }

// Covers reports whether a guess needs no write to the job. The loss of a worker is recorded even if the retry is already there, because
// it is the most likely cause of a failure.
func (n SafetyNet) Covers(guess Guess) bool {
	return n.Guess == guess || (n.Guess != "" && guess != TakenWorker)
}

// AllowsGuesses reports whether capmgr may assume that the gang's program copes with fewer workers.
func (g *Gang) AllowsGuesses() bool {
	return g.Ray.Net.IsAvailable() || g.Ray.Program.ToleratesLoss || g.End != nil
}

// MayStartShort reports whether a RayJob may start with fewer workers than it can get later. It would then run for longer, and could miss
// its deadline.
func (g *Gang) MayStartShort() bool {
	return g.AllowsGuesses() && (!g.Ray.Net.HasDeadline || g.Ray.Program.ToleratesLoss || g.End != nil)
}

// MayFailWithoutWorker reports whether the gang is a RayJob that is not known to survive the loss of a busy worker. It is known if the owner
// says so, or if capmgr has already taken such a worker and the job has not had to run again.
func (g *Gang) MayFailWithoutWorker() bool {
	hasSurvived := g.Ray.Net.Guess == TakenWorker && !g.Ray.Net.IsUsed
	return g.RunsRayJob() && !g.Ray.Program.ToleratesLoss && !hasSurvived
}

// MayBeBusy reports whether a member is not known to be an idle Ray node.
func (g *Gang) MayBeBusy(p *Pod) bool { return !g.RayAnswers() || !p.IsIdleRayNode() }

// NeedsOnDemandNodes reports whether an interruption could fail the gang's RayJob for good.
func (g *Gang) NeedsOnDemandNodes() bool { return g.FailsIfStopped() || !g.AllowsGuesses() }

// RefusesSpot reports whether a gang that needs on-demand nodes waits for them even if it could only start on Spot nodes. A standing cluster
// would keep such nodes for good. A retry would lose its place by waiting, so it risks one of its own retries instead.
func (g *Gang) RefusesSpot() bool {
	return g.FailsIfStopped() || g.MayRunAnyProgram() || (g.NeedsOnDemandNodes() && !g.Ray.Net.HasOwnRetry && !g.Ray.Net.NeedsSpot)
}
