# The modules in tools are left out, because they pin the versions that capmgr is tested with.
version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule: {interval: weekly}
    groups:
      # These modules compile only if their versions match.
      kubernetes:
        patterns: [k8s.io/*, sigs.k8s.io/*]
      aws:
        patterns: [github.com/aws/*]
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    groups:
      actions:
        patterns: ["*"]
