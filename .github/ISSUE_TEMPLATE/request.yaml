name: Question or feature request
description: Ask how to do something, or propose a change.
body:
  - type: textarea
    attributes:
      label: What do you want to do?
      description: Describe your cluster and your workloads.
    validations: {required: true}
  - type: textarea
    attributes:
      label: What have you tried?
      description: If another scheduler or autoscaler already does this, describe how.
