# The pods that are moved have a random priority below 100, and capmgr moves none for a pod with a lower one.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: highest-preemptible}
value: 99
globalDefault: true
