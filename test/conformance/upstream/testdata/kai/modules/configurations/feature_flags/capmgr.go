// Package feature_flags stands for settings that capmgr does not have.
package feature_flags

import (
	"context"
	"errors"
)

const SpreadStrategy, DefaultStrategy = "spread", "binpack"

// SetPlacementStrategy changes nothing: capmgr always packs.
func SetPlacementStrategy(context.Context, any, string) error { return nil }

func SetRestrictNodeScheduling(*bool, any, context.Context) error { return errors.ErrUnsupported }

func SetFullHierarchyFairness(context.Context, any, *bool) error { return errors.ErrUnsupported }
