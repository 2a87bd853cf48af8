name: Bug report
description: Report a problem with capmgr. To report a vulnerability, see SECURITY.md.
body:
  - type: markdown
    attributes:
      value: >-
        **This report is public.** The output of `capmgr explain` and `capmgr doctor`, the log and the NodeClaims can contain the error
        texts of your programs and your AWS account number. The names of ECR images, which appear under Versions and in a snapshot, contain
        that number too. Read everything before you paste it, and remove what is private.
  - type: textarea
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands and manifests that reproduce it.
    validations: {required: true}
  - type: textarea
    attributes:
      label: Versions
      description: |
        Paste the output of these commands. The last one shows the versions of KubeRay, Karpenter and Cluster Autoscaler.
        ```sh
        capmgr version
        kubectl version
        kubectl get deployments --all-namespaces -o wide | grep -E 'capmgr|kuberay|karpenter|autoscaler'
        ```
      render: text
    validations: {required: true}
  - type: textarea
    attributes:
      label: Diagnosis
      description: Paste the output of `capmgr doctor` and `capmgr explain -v TYPE/NAME`.
      render: text
  - type: textarea
    attributes:
      label: Log of the manager
      description: |
        Attach the files that these commands write. The second one has the log from before a restart, if there was one.
        ```sh
        kubectl -n capmgr-system logs --selector app.kubernetes.io/name=capmgr --prefix --tail=-1 >capmgr.log
        kubectl -n capmgr-system logs --selector app.kubernetes.io/name=capmgr --prefix --tail=-1 --previous --ignore-errors >previous.log
        ```
  - type: textarea
    attributes:
      label: NodeClaims
      description: |
        If you use Karpenter and the problem concerns nodes, attach the file that this command writes.
        ```sh
        kubectl describe nodeclaims >nodeclaims.txt
        ```
  - type: textarea
    attributes:
      label: Snapshot
      description: >-
        Run `capmgr snapshot -o cluster.json.gz` and attach the file. It contains no commands, environment variables or output of your
        programs. It does contain names, labels, images, addresses and the errors of node groups, so attach it only if these may be public.
