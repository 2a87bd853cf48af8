package doctor

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// program is a container of a Deployment that runs a controller or scheduler.
type program struct {
	deployment *appsv1.Deployment
	container  *corev1.Container
}

// programs returns the containers of Deployments whose image name contains a word. Deployments that are scaled to zero
// are left out.
func (d *Doctor) programs(ctx context.Context, word string) (found []program, err error) {
	list := &appsv1.DeploymentList{}
	if err := d.API.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list Deployments: %w", err)
	}
	for k := range list.Items {
		deployment := &list.Items[k]
		if deployment.Spec.Replicas != nil && *deployment.Spec.Replicas == 0 {
			continue
		}
		for i := range deployment.Spec.Template.Spec.Containers {
			if c := &deployment.Spec.Template.Spec.Containers[i]; strings.Contains(imageName(c.Image), word) {
				found = append(found, program{deployment, c})
			}
		}
	}
	return found, nil
}

// imageName returns the last part of an image's repository, such as "scheduler".
func imageName(image string) string {
	name, _, _ := strings.Cut(path.Base(image), "@")
	name, _, _ = strings.Cut(name, ":")
	return name
}

func (p program) String() string {
	return "deployment/" + p.deployment.Name + " in namespace " + p.deployment.Namespace
}

// flag returns the value of a command-line flag, or "" if it is not set.
func (p program) flag(name string) string {
	words := slices.Concat(p.container.Command, p.container.Args)
	for k, word := range words {
		flag, value, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
		switch {
		case flag != name || !strings.HasPrefix(word, "-"):
		case hasValue:
			return value
		case k+1 < len(words) && !strings.HasPrefix(words[k+1], "-"):
			return words[k+1]
		default:
			return "true"
		}
	}
	return ""
}

// variable returns the value of an environment variable, or "" if it is not set. A value from another object is only known to exist.
func (p program) variable(name string) string {
	for _, v := range p.container.Env {
		switch {
		case v.Name != name:
		case v.ValueFrom != nil:
			return "unknown"
		default:
			return v.Value
		}
	}
	return ""
}

// readConfig decodes every file in the ConfigMaps that a program mounts into the same value.
func (d *Doctor) readConfig(ctx context.Context, p program, into any) error {
	for _, volume := range p.deployment.Spec.Template.Spec.Volumes {
		if volume.ConfigMap == nil {
			continue
		}
		object := &corev1.ConfigMap{}
		err := d.API.Get(ctx, client.ObjectKey{Namespace: p.deployment.Namespace, Name: volume.ConfigMap.Name}, object)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return fmt.Errorf("get the configuration of %s: %w", p, err)
		}
		for _, text := range object.Data {
			_ = yaml.Unmarshal([]byte(text), into) // Files that cannot be decoded are not the configuration.
		}
	}
	return nil
}
