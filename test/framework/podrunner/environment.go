package podrunner

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/test/framework/rayguard"
)

// environment returns the variables of a container. If a name occurs twice, the later value applies.
func (p *pod) environment(ctx context.Context, c corev1.Container, address string) ([]string, error) {
	if len(c.EnvFrom) > 0 {
		return nil, errors.New("envFrom is not implemented")
	}
	env := slices.Concat(p.runner.options.Env, []string{
		"TMPDIR=" + mountPoint + "/tmp", "KUBERNETES_SERVICE_HOST=" + apiServerName,
		"KUBERNETES_SERVICE_PORT=" + apiServerPort, "KUBERNETES_SERVICE_PORT_HTTPS=" + apiServerPort,
	})
	for _, v := range c.Env {
		value := expand(v.Value, env)
		if v.ValueFrom != nil {
			var err error
			if value, err = p.valueFrom(ctx, v.ValueFrom, address); err != nil {
				return nil, fmt.Errorf("variable %s: %w", v.Name, err)
			}
		}
		env = append(env, v.Name+"="+value)
	}
	// These come last, so that no manifest can turn the guard off.
	return append(env, rayguard.Env(homeInPod)...), nil
}

func (p *pod) valueFrom(ctx context.Context, from *corev1.EnvVarSource, address string) (string, error) {
	switch {
	case from.FieldRef != nil:
		return fieldValue(p.object, address, from.FieldRef.FieldPath)
	case from.SecretKeyRef != nil:
		secrets := p.runner.kube.CoreV1().Secrets(p.object.Namespace)
		secret, err := secrets.Get(ctx, from.SecretKeyRef.Name, metav1.GetOptions{})
		if err != nil {
			return "", err
		}
		return string(secret.Data[from.SecretKeyRef.Key]), nil
	}
	return "", errors.New("only fieldRef and secretKeyRef are implemented")
}

// fieldValue implements the downward API.
func fieldValue(pod *corev1.Pod, address, path string) (string, error) {
	field, key, _ := strings.Cut(strings.TrimSuffix(path, "']"), "['")
	value, ok := map[string]string{
		"metadata.name": pod.Name, "metadata.namespace": pod.Namespace, "metadata.uid": string(pod.UID),
		"metadata.labels": pod.Labels[key], "metadata.annotations": pod.Annotations[key],
		"spec.nodeName": pod.Spec.NodeName, "status.podIP": address,
	}[field]
	if !ok {
		return "", fmt.Errorf("the field %s is not implemented", path)
	}
	return value, nil
}

var reference = regexp.MustCompile(`\$\$|\$\(\w+\)`)

// expand replaces $(NAME) with the value of a variable, and $$ with $. Like the kubelet, it leaves references to
// unknown variables unchanged.
func expand(text string, env []string) string {
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		if match == "$$" {
			return "$"
		}
		for _, variable := range slices.Backward(env) {
			if value, ok := strings.CutPrefix(variable, strings.Trim(match, "$()")+"="); ok {
				return value
			}
		}
		return match
	})
}
