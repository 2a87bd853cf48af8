package localcluster

import "runtime"

// Capacity returns how many clusters this machine can run at once. A cluster keeps one processor busy while it starts. On an overloaded
// machine, requests to the API servers time out.
func Capacity() int {
	const memoryPerCluster = 3 << 29
	clusters := runtime.GOMAXPROCS(0)
	if memory, err := totalMemory(); err == nil {
		clusters = min(clusters, int(memory/memoryPerCluster)) //nolint:gosec // The quotient is small.
	}
	return max(1, clusters)
}
