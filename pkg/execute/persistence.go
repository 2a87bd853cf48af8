package execute

import (
	"context"
	"fmt"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

// savedStateKey is the key in the ConfigMap.
const savedStateKey = "state.json"

// savedState is the state as it was last read from or written to the ConfigMap.
type savedState struct {
	mu    sync.Mutex
	state state.SavedState
}

func (s *savedState) get() state.SavedState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

func (s *savedState) set(saved state.SavedState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = saved
}

// RestoreState puts the state of the previous leader into the cache. It must be called before the first plan
// is made. It retries until the ConfigMap can be read, because without it the limit on new nodes per hour would
// not hold; missing permission is an error.
func (e *Executor) RestoreState(ctx context.Context) error {
	for pauses := RetryBackoff(); ; {
		saved, err := ReadSavedState(log.IntoContext(ctx, e.Log), e.Kube, e.StateConfigMap)
		if err == nil {
			e.saved.set(saved)
			e.Cache.Restore(saved)
			return nil
		}
		if apierrors.IsForbidden(err) {
			return err
		}
		e.Log.Error(err, "Failed to read state ConfigMap; will retry")
		if !clock.Sleep(ctx, pauses.Step()) {
			return ctx.Err()
		}
	}
}

// ReadSavedState reads the state that a leader has persisted. A missing ConfigMap and invalid content are an
// empty state: an edit by hand must not keep the manager from starting. Invalid content is reported to the logger of
// ctx.
func ReadSavedState(
	ctx context.Context, kube kubernetes.Interface, name types.NamespacedName,
) (saved state.SavedState, err error) {
	object, err := kube.CoreV1().ConfigMaps(name.Namespace).Get(ctx, name.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return readFormerState(ctx, kube, name)
	}
	if err != nil {
		return saved, fmt.Errorf("get ConfigMap %s: %w", name, err)
	}
	if saved, err = state.ParseSavedState(object.Data[savedStateKey]); err != nil {
		log.FromContext(ctx).Error(err, "Ignoring the damaged state ConfigMap; "+
			"earlier purchases may not count against maxNewNodesPerHour", "configMap", name.String())
	}
	return saved, nil
}

// readFormerState reads the ConfigMap of the versions before this one had its name. It stays as it is, for a rollback.
func readFormerState(
	ctx context.Context, kube kubernetes.Interface, name types.NamespacedName,
) (state.SavedState, error) {
	prefix, found := strings.CutSuffix(name.Name, "-state")
	if !found {
		return state.SavedState{}, nil
	}
	name.Name = prefix + "-memory"
	object, err := kube.CoreV1().ConfigMaps(name.Namespace).Get(ctx, name.Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err): // roles of versions in between do not name it
		return state.SavedState{}, nil
	case err != nil:
		return state.SavedState{}, fmt.Errorf("get ConfigMap %s: %w", name, err)
	}
	return state.ParseFormerState(object.Data["memory.json"]), nil
}

// saveState persists the current state for the next leader.
func (e *Executor) saveState(ctx context.Context) error {
	configMaps := e.Kube.CoreV1().ConfigMaps(e.StateConfigMap.Namespace)
	err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		object, err := configMaps.Get(ctx, e.StateConfigMap.Name, metav1.GetOptions{})
		if err != nil && !apierrors.IsNotFound(err) {
			return err
		}
		missing := err != nil
		saved := e.Cache.SavedState(e.Now())
		text, err := saved.Encode()
		if err != nil {
			return err
		}
		if missing {
			_, err = configMaps.Create(ctx, &corev1.ConfigMap{
				ObjectMeta: metav1.ObjectMeta{Namespace: e.StateConfigMap.Namespace, Name: e.StateConfigMap.Name},
				Data:       map[string]string{savedStateKey: text},
			}, metav1.CreateOptions{})
		} else {
			object = object.DeepCopy()
			object.Data = map[string]string{savedStateKey: text}
			_, err = configMaps.Update(ctx, object, metav1.UpdateOptions{})
		}
		if err == nil {
			e.saved.set(saved)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("write ConfigMap %s: %w", e.StateConfigMap, err)
	}
	return nil
}

// saveObservations persists what was observed of nodes and gangs, if it has changed.
func (e *Executor) saveObservations(ctx context.Context) {
	if e.Cache.IsSaved(e.saved.get(), e.Now()) {
		return
	}
	e.startUnlessRunning("save state", func() {
		if err := e.saveState(ctx); err != nil && ctx.Err() == nil {
			e.Log.Error(err, "Failed to persist what was observed of nodes and gangs")
		}
	})
}
