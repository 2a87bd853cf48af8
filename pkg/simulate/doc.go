// Package simulate runs scheduling cycles on a model of cluster, KubeRay and cloud provider, in virtual time.
//
// A World has the objects of the API server and the node groups of the cloud provider. It calls the informer handlers
// of a state.Cache, makes plans with the scheduler as the manager does, and applies them to itself. KubeRay, the
// controllers of Kubernetes, the kubelets, the executor and the cloud provider are simulated: each does only what the
// real component does. docs/simulate.md says what is simplified.
//
// The clock moves only when the caller moves it, and names are numbered, so that the same input always gives the same
// result.
package simulate
