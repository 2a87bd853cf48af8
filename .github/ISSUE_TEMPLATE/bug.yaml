name: Bug report
description: capmgr does something wrong. For a vulnerability, see SECURITY.md.
body:
  - type: textarea
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands and manifests that reproduce it.
    validations: {required: true}
  - type: textarea
    attributes:
      label: Versions
      description: The output of `capmgr version`, and the versions of Kubernetes and KubeRay.
    validations: {required: true}
  - type: textarea
    attributes:
      label: Diagnosis
      description: The output of `capmgr doctor` and `capmgr explain -v TYPE/NAME`.
  - type: textarea
    attributes:
      label: Snapshot
      description: Attach the file of `capmgr snapshot -o cluster.json.gz` if its names, labels and images may be public.
