package admin

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// createAll creates either all of the objects or none. After an error, it deletes the ones that it has already created.
func createAll(ctx context.Context, c client.Client, objects []client.Object, dryRun bool) error {
	if dryRun {
		c = client.NewDryRunClient(c)
	}
	for k, o := range objects {
		err := c.Create(ctx, o)
		if err == nil {
			continue
		}
		errs := []error{fmt.Errorf("create %s: %w", o.GetName(), err)}
		for _, created := range objects[:k] {
			err := c.Delete(context.WithoutCancel(ctx), created, client.Preconditions{UID: new(created.GetUID())})
			if client.IgnoreNotFound(err) != nil {
				errs = append(errs, fmt.Errorf("delete %s again: %w", created.GetName(), err))
			}
		}
		return errors.Join(errs...)
	}
	return nil
}
