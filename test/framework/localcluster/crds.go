package localcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

// crdPrefix is where the API server stores CRDs in etcd.
const crdPrefix = "/registry/apiextensions.k8s.io/customresourcedefinitions/"

// keyValue is an entry of etcd in the JSON of its gateway.
type keyValue struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value"`
}

// establishedCRDs remembers the etcd entries of the CRDs that this process has installed, by the path of their files.
// Later clusters get these entries before their API server starts, because establishing KubeRay's CRDs takes longer
// than all the rest of a start.
var establishedCRDs struct {
	sync.Mutex
	entries map[string][]keyValue
}

// crdOptions tells envtest which files or folders contain CRDs, and how long to wait until they are served.
func crdOptions(paths ...string) envtest.CRDInstallOptions {
	return envtest.CRDInstallOptions{
		Paths: paths, ErrorIfPathMissing: true, MaxTime: startLimit, PollInterval: 50 * time.Millisecond,
	}
}

// readCRDs returns the options that install the CRDs in a file or folder. It leaves out the deprecated version of KubeRay's CRDs, which
// neither capmgr nor the operator uses. That version is almost half of all schemas, and every API server would have to compile it.
func readCRDs(path string) (envtest.CRDInstallOptions, error) {
	o := crdOptions(path)
	err := envtest.ReadCRDFiles(&o)
	for _, crd := range o.CRDs {
		crd.Spec.Versions = slices.DeleteFunc(crd.Spec.Versions, func(v apiextensionsv1.CustomResourceDefinitionVersion) bool {
			return crd.Spec.Group == "ray.io" && !v.Storage
		})
	}
	o.Paths = nil
	return o, err
}

// install installs the CRDs in files or folders, unless the cluster has them already.
func (c *Cluster) install(ctx context.Context, paths ...string) error {
	for _, path := range paths {
		absolute, err := filepath.Abs(path)
		if err != nil {
			return fmt.Errorf("resolve %s: %w", path, err)
		}
		if _, done := c.installed.Load(absolute); done {
			continue
		}
		c.progress("installing CRDs from " +
			filepath.Join(filepath.Base(filepath.Dir(absolute)), filepath.Base(absolute)))
		options, err := readCRDs(absolute)
		if err != nil {
			return fmt.Errorf("read the CRDs in %s: %w", path, err)
		}
		crds, err := envtest.InstallCRDs(c.Config, options)
		if err != nil {
			return fmt.Errorf("install the CRDs in %s: %w", path, err)
		}
		if err := c.saveCRDs(ctx, absolute, crds); err != nil {
			return err
		}
		c.installed.Store(absolute, true)
	}
	return nil
}

// restoreCRDs writes CRDs directly to etcd if an earlier cluster in this process has already established them.
func (c *Cluster) restoreCRDs(ctx context.Context, paths ...string) error {
	establishedCRDs.Lock()
	defer establishedCRDs.Unlock()
	for _, path := range paths {
		absolute, err := filepath.Abs(path)
		if err != nil {
			return fmt.Errorf("resolve %s: %w", path, err)
		}
		for _, entry := range establishedCRDs.entries[absolute] {
			if err := c.askEtcd(ctx, "put", entry, nil); err != nil {
				return fmt.Errorf("restore CRDs of %s: %w", path, err)
			}
			c.installed.Store(absolute, true)
		}
	}
	return nil
}

// saveCRDs remembers CRDs that the cluster has established.
func (c *Cluster) saveCRDs(ctx context.Context, path string, crds []*apiextensionsv1.CustomResourceDefinition) error {
	var entries []keyValue
	for _, crd := range crds {
		name := crd.Name
		var found struct {
			KVs []keyValue `json:"kvs"`
		}
		if err := c.askEtcd(ctx, "range", keyValue{Key: []byte(crdPrefix + name)}, &found); err != nil {
			return fmt.Errorf("save CRD %s: %w", name, err)
		}
		if len(found.KVs) != 1 {
			return fmt.Errorf("save CRD %s: etcd has %d entries at %s%s", name, len(found.KVs), crdPrefix, name)
		}
		entries = append(entries, keyValue{Key: found.KVs[0].Key, Value: found.KVs[0].Value})
	}
	establishedCRDs.Lock()
	defer establishedCRDs.Unlock()
	if establishedCRDs.entries == nil {
		establishedCRDs.entries = map[string][]keyValue{}
	}
	establishedCRDs.entries[path] = entries
	return nil
}

// askEtcd calls a method of etcd's key-value API.
func (c *Cluster) askEtcd(ctx context.Context, method string, request, response any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, c.EtcdURL()+"/v3/kv/"+method, bytes.NewReader(body))
	if err != nil {
		return err
	}
	answer, err := directClient().Do(post)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("etcd answers %s: %s", answer.Status, data)
	}
	if response == nil {
		return nil
	}
	return json.Unmarshal(data, response)
}
