package ledger

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
)

// configMapData is a client that can only read. It has the data of each ConfigMap by its name.
type configMapData struct {
	corev1client.ConfigMapInterface

	byName map[string]string
}

func (c configMapData) Get(_ context.Context, name string, _ metav1.GetOptions) (*corev1.ConfigMap, error) {
	return &corev1.ConfigMap{BinaryData: map[string][]byte{dataKey: []byte(c.byName[name])}}, nil
}

func TestDamageHasTheNameOfItsConfigMap(t *testing.T) {
	const name = "capmgr-ledger-day-3"
	l, err := Load(t.Context(), configMaps{client: configMapData{byName: map[string]string{name: "garbage"}}, prefix: "capmgr-"})
	if err != nil {
		t.Fatal(err)
	}
	if len(l.Damage) != 1 || l.Damage[0].Object != name {
		t.Errorf("got the damage %v, want it in %s", l.Damage, name)
	}
}
