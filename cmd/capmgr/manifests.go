package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// readManifests reads the workloads and Queues in a file or directory. "-" is standard input.
func readManifests(path string) ([]runtime.Object, error) {
	read, err := cli.ReadObjects(os.Stdin, []string{path}, false)
	if err != nil {
		return nil, err
	}
	objects, err := typedObjects(read)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return objects, nil
}

// decodeManifests decodes workloads and Queues.
func decodeManifests(in io.Reader) ([]runtime.Object, error) {
	read, err := cli.DecodeObjects(in)
	if err != nil {
		return nil, err
	}
	if len(read) == 0 {
		return nil, errors.New("there are no objects")
	}
	return typedObjects(read)
}

// typedObjects converts objects as the API server does when they are created: strictly, and without their status.
func typedObjects(read []*unstructured.Unstructured) (objects []runtime.Object, err error) {
	decoder := serializer.NewCodecFactory(apiTypes(), serializer.EnableStrict).UniversalDeserializer()
	for _, u := range read {
		if cli.HasNoGoType(u) {
			delete(u.Object, "status")
			objects = append(objects, u)
			continue
		}
		if !cli.CanSimulate(u) && u.GetKind() != "Queue" { // the quantities of other kinds are not bounded
			return nil, fmt.Errorf("%s is neither a workload that can be simulated nor a Queue", cli.NameOf(u))
		}
		if !apiTypes().Recognizes(u.GroupVersionKind()) {
			return nil, fmt.Errorf("%s: apiVersion: %s is not supported", cli.NameOf(u), u.GetAPIVersion())
		}
		delete(u.Object, "status")
		text, err := json.Marshal(ray.WithBoundQuantities(u.Object))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", cli.NameOf(u), err)
		}
		object, _, err := decoder.Decode(text, nil, nil)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", cli.NameOf(u), err)
		}
		objects = append(objects, object)
	}
	return objects, nil
}

// readQueues reads a file that has only Queues.
func readQueues(path string) ([]*queuev2.Queue, error) {
	objects, err := readManifests(path)
	if err != nil {
		return nil, err
	}
	var queues []*queuev2.Queue
	for _, o := range objects {
		q, ok := o.(*queuev2.Queue)
		if !ok {
			return nil, fmt.Errorf("%s: %T is not a Queue", path, o)
		}
		queues = append(queues, q)
	}
	return queues, nil
}
