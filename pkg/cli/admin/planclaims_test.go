package admin

import (
	"strings"
	"testing"
)

func TestPlanWithoutAClusterAssumesClaims(t *testing.T) {
	newHome(t)
	const (
		oneGPU   = "containers: [{name: main, image: app, resources: {limits: {nvidia.com/gpu: 1}}}]"
		volume   = "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}], "
		claim    = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}"
		byClaim  = "resourceClaims: [{name: a, resourceClaimTemplateName: four}], containers: [{name: main, resources: {claims: [{name: a}]}}]"
		template = `{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: four},
  spec: {spec: {devices: {requests: [{name: gpus, exactly: {deviceClassName: gpu.nvidia.com, count: 4}}]}}}}`
	)
	job := func(pod string) string {
		return `{apiVersion: batch/v1, kind: Job, metadata: {name: train},
  spec: {template: {spec: {schedulerName: capmgr, tolerations: [{key: nvidia.com/gpu, operator: Exists}], ` + pod + "}}}}"
	}
	withBoth := job(strings.Replace(byClaim, "resources: {", "resources: {limits: {nvidia.com/gpu: 1}, ", 1))
	for name, c := range map[string]struct{ documents, want []string }{
		"volume": {[]string{job(volume + oneGPU)},
			[]string{"1 x gpu-g5-xlarge", "every node can mount them: data"}},
		"volume and its claim": {[]string{claim, job(volume + oneGPU)}, []string{"1 x gpu-g5-xlarge"}},
		"ephemeral volume": {[]string{job("volumes: [{name: tmp, ephemeral: {volumeClaimTemplate: {}}}], " + oneGPU)},
			[]string{"1 x gpu-g5-xlarge"}},
		"GPUs from a template": {[]string{template, job(byClaim)}, []string{"1 x gpu-g5-12xlarge", "DRA driver"}},
		"template without a count": {[]string{strings.Replace(template, ", count: 4", "", 1), job(byClaim)},
			[]string{"1 x gpu-g5-xlarge"}},
		"template is not given": {[]string{withBoth}, []string{"1 x gpu-g5-xlarge", "request no GPUs: four"}},
		"template of other device": {[]string{strings.Replace(template, "gpu.nvidia.com", "efa", 1), withBoth},
			[]string{"1 x gpu-g5-xlarge"}},
	} {
		t.Run(name, func(t *testing.T) {
			file := tempFile(t, "---\n"+strings.Join(c.documents, "\n---\n"))
			out := prints(t, "plan --no-cluster -f ../../../docs/simulate/nodepool.yaml -f "+file, append(c.want, "It would start in")...)
			if strings.Contains(out, "Left out") {
				t.Errorf("a claim is left out:\n%s", out)
			}
		})
	}
}
