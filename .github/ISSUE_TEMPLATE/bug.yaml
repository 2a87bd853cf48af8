name: Bug report
description: Report a problem with capmgr. To report a vulnerability, see SECURITY.md.
body:
  - type: textarea
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands and manifests that reproduce it.
    validations: {required: true}
  - type: textarea
    attributes:
      label: Versions
      description: Paste the output of `capmgr version`, and give the versions of Kubernetes and KubeRay.
    validations: {required: true}
  - type: textarea
    attributes:
      label: Diagnosis
      description: Paste the output of `capmgr doctor` and `capmgr explain -v TYPE/NAME`.
  - type: textarea
    attributes:
      label: Snapshot
      description: Run `capmgr snapshot -o cluster.json.gz` and attach the file, but only if the names, labels and images in your cluster may be made public.
