package aws

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"

	"github.com/capmgr/capmgr/pkg/cloud"
)

var _ cloud.SizeMatcher = (*Provider)(nil)

// errLaunching means that a launch in the group is under way, which changes its desired size.
var errLaunching = errors.New("instances are being launched")

// MatchDesiredSize sets the desired size of a group to the number of its instances. Auto Scaling keeps the size when an
// instance dies or is interrupted, and tries to replace it for as long as there is no capacity.
//
// This is the only place that writes an absolute size. It lowers the size only if existing and new instances are protected from
// scale-in. If another client launches an instance between the read and the write, that instance then survives, and the next read
// corrects the size.
func (p *Provider) MatchDesiredSize(ctx context.Context, g cloud.GroupConfig) error {
	launching := p.launching.of(g.CloudName)
	if !launching.TryLock() {
		return fmt.Errorf("match the desired size of %s: %w", g.Name, errLaunching)
	}
	defer launching.Unlock()
	const maxWrites = 5 // More are needed only if other clients keep changing the group.
	for writes := 0; ; writes++ {
		size, err := p.sizeCorrection(ctx, g)
		if err == nil && size != nil && writes == maxWrites {
			err = fmt.Errorf("%w: other clients change the group", cloud.ErrThrottled)
		}
		if err == nil && size != nil {
			err = p.setDesiredSize(ctx, g, *size)
		}
		if err != nil {
			return fmt.Errorf("match the desired size of %s: %w", g.Name, err)
		}
		if size == nil {
			return nil
		}
	}
}

// mismatch reads a group, and returns the number of its instances if the desired size differs from it. It returns nil if the
// desired size is correct or must not be changed.
func (p *Provider) sizeCorrection(ctx context.Context, g cloud.GroupConfig) (*int32, error) {
	found, err := p.autoScalingGroups(ctx, []cloud.GroupConfig{g})
	if err != nil {
		return nil, err
	}
	asg := found[g.CloudName]
	if err := p.validate(g, asg); err != nil {
		return nil, err
	}
	if g.AllowShared {
		return nil, reject("auto scaling group %q is shared with another autoscaler", g.CloudName)
	}
	size := int32(0)
	protected := value(asg.NewInstancesProtectedFromScaleIn)
	for _, i := range asg.Instances {
		if isMember(i.LifecycleState) && !isTerminating(i.LifecycleState) &&
			i.LifecycleState != astypes.LifecycleStateStandby {
			size++
			protected = protected && value(i.ProtectedFromScaleIn)
		}
	}
	size = min(max(size, value(asg.MinSize)), value(asg.MaxSize))
	if size == value(asg.DesiredCapacity) {
		return nil, nil
	}
	if size < value(asg.DesiredCapacity) && !protected {
		return nil, reject("auto scaling group %q has instances without scale-in protection: run capmgr doctor",
			g.CloudName)
	}
	if managed, err := p.readNodegroup(ctx, asg); err != nil || managed != nil && managed.updating {
		return nil, err
	}
	return &size, nil
}

func (p *Provider) setDesiredSize(ctx context.Context, g cloud.GroupConfig, size int32) error {
	_, err := call(ctx, p.terminations, terminateTimeout, func(
		ctx context.Context,
	) (*autoscaling.SetDesiredCapacityOutput, error) {
		return p.api.sizes.SetDesiredCapacity(ctx, &autoscaling.SetDesiredCapacityInput{
			AutoScalingGroupName: &g.CloudName,
			DesiredCapacity:      &size,
		}, retryThrottlesOnly)
	})
	return err
}

// groupLocks has a lock for each Auto Scaling group. Launches share the lock, and a change of the desired size needs it
// exclusively.
type groupLocks struct {
	mu     sync.Mutex
	byName map[string]*sync.RWMutex
}

func (l *groupLocks) of(group string) *sync.RWMutex {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byName == nil {
		l.byName = map[string]*sync.RWMutex{}
	}
	if l.byName[group] == nil {
		l.byName[group] = &sync.RWMutex{}
	}
	return l.byName[group]
}
