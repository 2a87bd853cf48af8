{{- /* Lists the resources of the built-in kinds whose objects are gangs. capmgr writes a scheduling status to them. */}}
{{- define "capmgr.gangResources" -}}
- {apiGroup: kubeflow.org, resources: [jaxjobs, mpijobs, pytorchjobs, tfjobs, xgboostjobs]}
- {apiGroup: jobset.x-k8s.io, resources: [jobsets]}
- {apiGroup: sparkoperator.k8s.io, resources: [sparkapplications]}
- {apiGroup: scheduling.run.ai, resources: [podgroups]}
{{- range .Values.workloadResources }}
{{- if .gangs }}
- {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Lists all custom resources whose labels apply to the pods that they own. */}}
{{- define "capmgr.workloadResources" -}}
{{ include "capmgr.gangResources" . }}
- {apiGroup: leaderworkerset.x-k8s.io, resources: [leaderworkersets]}
- {apiGroup: trainer.kubeflow.org, resources: [trainjobs]}
- {apiGroup: kubeflow.org, resources: [notebooks]}
- {apiGroup: sparkoperator.k8s.io, resources: [scheduledsparkapplications]}
- {apiGroup: argoproj.io, resources: [workflows]}
- {apiGroup: tekton.dev, resources: [pipelineruns, taskruns]}
- {apiGroup: serving.knative.dev, resources: [configurations, revisions, services]}
{{- range .Values.workloadResources }}
{{- if not .gangs }}
- {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}
