# Alerting rules for Prometheus. docs/reference/metrics.md describes the metrics.
groups:
- name: capmgr
  rules:
  - alert: CapmgrNotScheduling
    expr: |
      time() - max(capmgr_last_scheduling_cycle_timestamp_seconds) > 60
      or absent(capmgr_last_scheduling_cycle_timestamp_seconds)
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: capmgr has not completed a scheduling cycle for more than a minute.
      description: No replica is the leader, or the leader hangs. No pods are scheduled and no nodes are launched.

  - alert: CapmgrExecutionErrors
    expr: increase(capmgr_execution_errors_total[5m]) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: capmgr has failed to execute plans for 15 minutes.
      description: The log of the leader has the errors ("Scheduling cycle had errors").

  - alert: CapmgrAPIErrors
    # Other components also export the first metric, so the second metric restricts the alert to capmgr's leader.
    expr: |
      sum by (instance) (rate(rest_client_requests_total{code=~"5..|<error>"}[5m])) > 0.1
      and on (instance) capmgr_last_scheduling_cycle_timestamp_seconds
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Requests of capmgr to the API server have failed for 15 minutes.

  - alert: CapmgrNodesUnusable
    expr: capmgr_nodes{state="unusable"} > 0
    for: 20m
    labels: {severity: warning}
    annotations:
      summary: "{{ $value }} nodes of node group {{ $labels.node_group }} have been unusable for 20 minutes."
      description: They did not become ready with all GPUs before the provision timeout, are no longer ready, or are cordoned.

  - alert: CapmgrNewNodesFailing
    expr: sum(capmgr_node_group_outage) > 0
    labels: {severity: warning}
    annotations:
      summary: "No new node becomes usable in {{ $value }} node groups."
      description: Check the machine image, the user data and the network. capmgr status shows the last failure.

  - alert: CapmgrLaunchesFailing
    # InsufficientCapacity is left out, because it is common for GPUs and goes away by itself.
    expr: sum by (node_group, outcome) (increase(capmgr_node_launches_total{outcome=~"QuotaExceeded|ProviderRefused"}[30m])) > 0
    labels: {severity: warning}
    annotations:
      summary: "Launches of nodes of node group {{ $labels.node_group }} fail: {{ $labels.outcome }}."
      description: The status of the CapacityRequest has the error of the cloud.

  - alert: CapmgrWorkloadFailing
    expr: capmgr_failing_workload > 0
    for: 30s
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.workload }} needs attention: {{ $labels.reason }}{{ with $labels.workload_pod }} in pod {{ . }}{{ end }}."
      description: "`capmgr explain {{ $labels.workload }}` says more."

  - alert: CapmgrUnmanagedPods
    expr: capmgr_unmanaged_pods > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: kube-scheduler schedules {{ $value }} Ray pods of queue {{ $labels.queue }}.
      description: capmgr's webhook was not available when they were created. `capmgr explain` says what to do.

  - alert: CapmgrUnmanagedGPUs
    expr: capmgr_unmanaged_gpus > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Pods of other schedulers in namespace {{ $labels.namespace }} use {{ $value }} GPUs.
      description: They do not count against any queue, and use capacity that may have been launched for others. docs/admin/security.md has a policy against them.

  - alert: CapmgrQueueBelowFairShare
    expr: |
      sum by (queue) (capmgr_pending_gangs) > 0
      and on (queue) capmgr_queue_gpus{kind="allocated"} < ignoring (kind) capmgr_queue_gpus{kind="fair_share"}
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: Queue {{ $labels.queue }} has had pending gangs and fewer GPUs than its fair share for an hour.
      description: "`capmgr explain` says why a gang is pending."

  - alert: CapmgrLedgerFailing
    expr: increase(capmgr_ledger_errors_total[5m]) > 0 or capmgr_ledger_damaged_objects > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: The ledger cannot be saved, or a part of it is damaged.
      description: The log of the leader has the error. docs/admin/operations.md#the-ledger says what happens to damaged data.

  - alert: CapmgrBudgetForecastExceeded
    expr: |
      max by (queue) (capmgr_monthly_budget_dollars{kind="forecast"}) > max by (queue) (capmgr_monthly_budget_dollars{kind="allowed"})
      and max by (queue) (capmgr_monthly_budget_dollars{kind="spent"}) < max by (queue) (capmgr_monthly_budget_dollars{kind="allowed"})
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "{{ with $labels.queue }}Queue {{ . }}{{ else }}The cluster{{ end }} is expected to exceed its monthly budget."
      description: "`capmgr usage --by workload` shows where the money goes."

  - alert: CapmgrBudgetSpent
    # A budget of 0 closes a queue on purpose, so it raises the alert only if something was spent.
    expr: |
      max by (queue) (capmgr_monthly_budget_dollars{kind="spent"} > 0) >= max by (queue) (capmgr_monthly_budget_dollars{kind="allowed"})
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ with $labels.queue }}Queue {{ . }}{{ else }}The cluster{{ end }} has spent its monthly budget."
      description: New preemptible work waits until the next month. Running work continues, and keeps costing money.
