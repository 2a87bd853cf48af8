package config

import (
	"errors"
	"fmt"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// checkInstanceTypes returns an error for each node group whose capacity or price is neither configured nor in the catalog.
func checkInstanceTypes(config *v1alpha1.Config) error {
	var errs []error
	for k, g := range config.NodeGroups {
		if g.InstanceType == "" {
			continue
		}
		listed, known := catalog.Lookup(g.InstanceType)
		if g.Capacity == nil && !known {
			errs = append(errs, fmt.Errorf("nodeGroups[%d].capacity: required, because capmgr does not know the instance type %s; "+
				"it knows the families %s", k, g.InstanceType, strings.Join(catalog.Families(), ", ")))
		}
		if g.HourlyPrice == nil && listed.PricePerHour == 0 {
			errs = append(errs, fmt.Errorf("nodeGroups[%d].hourlyPrice: required, because capmgr does not know the price of %s",
				k, g.InstanceType))
		}
	}
	return errors.Join(errs...)
}
