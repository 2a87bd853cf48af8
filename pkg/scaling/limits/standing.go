package limits

// Standing is a reason why some waiting pods are not new work. They can have several standings at once.
type Standing int

// These are the standings.
const (
	Needed       Standing = iota // Running pods of their gang cannot work without them.
	Moved                        // They replace pods that capmgr has stopped because they fit elsewhere.
	Successor                    // They take the place that their workload has kept.
	Lost                         // They replace pods that their workload has lost, whatever the cause.
	Continued                    // They are the retry or the next stage of a job that has run.
	Rollout                      // They are the new version of a running service.
	LostWithNode                 // They replace pods whose node has failed or was drained.
	Vacated                      // Other work has been evicted for them.
	Resumed                      // Their gang has been resumed.
	Bought                       // Nodes have been bought for them.
	Granted                      // KubeRay has been told to create them.
	Requested                    // The cluster's autoscaler has been asked for their nodes.
	Replica                      // They belong to a workload that never ends, and so could not wait for another gang's turn.

	// NumStandings is the number of standings.
	NumStandings
)

// Restriction is a set of rules that keep new work waiting.
type Restriction int

// These are the restrictions from which a standing can free some pods. Only a credit lets them go beyond a scaling limit.
const (
	SpentBudget  Restriction = 1 << iota // Nothing starts once a monthly budget is spent.
	DeclaredCost                         // The cost of a declared runtime must fit into the rest of the budget.
	NoSettings                           // A queue without scaling settings gets empty nodes only within its quota.
	SecondCheck                          // The scaling limits are checked again when pods start on the nodes that they were promised.
	TurnHolds                            // Room is left for the first gang of a queue.
	PlaceHolds                           // Room is left for the owner of a quota, and for a gang whose nodes are being exchanged.
	LostPods                             // The pods that other workloads have lost count against the limits.
	Avoidance                            // Pods wait for better nodes than the ones that they could have now.
	Pause                                // Nothing starts in a paused queue, and a paused workload does not grow.
	OwnPause                             // A workload that was paused while it waited does not start.
)

// exemptions says from what each standing is free.
var exemptions = [NumStandings]Restriction{
	Needed:       SpentBudget | DeclaredCost | NoSettings | SecondCheck | TurnHolds | Pause,
	Moved:        SpentBudget | DeclaredCost | NoSettings | TurnHolds | Avoidance | Pause | OwnPause,
	Successor:    TurnHolds | PlaceHolds | LostPods | Pause,
	Lost:         Pause,
	Continued:    Pause,
	Rollout:      Pause,
	LostWithNode: SpentBudget | DeclaredCost,
	Vacated:      DeclaredCost | SecondCheck | TurnHolds | PlaceHolds | LostPods | Avoidance,
	Resumed:      DeclaredCost | SecondCheck | TurnHolds | PlaceHolds | LostPods | Avoidance,
	Bought:       SecondCheck | TurnHolds | PlaceHolds,
	Granted:      TurnHolds | PlaceHolds,
	Requested:    TurnHolds | PlaceHolds,
	Replica:      TurnHolds,
}

// Lifts reports whether the standing frees pods from a restriction.
func (s Standing) Lifts(r Restriction) bool { return exemptions[s]&r != 0 }
