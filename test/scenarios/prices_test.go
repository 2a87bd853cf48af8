package scenarios

import (
	"errors"
	"strconv"

	"github.com/capmgr/capmgr/pkg/cloud"
)

func publishPrices(s *scenario, args []string) (string, error) {
	instanceType, zone := args[0], args[1]
	onDemand, onDemandErr := strconv.ParseFloat(args[2], 64)
	spot, spotErr := strconv.ParseFloat(args[3], 64)
	if err := errors.Join(onDemandErr, spotErr); err != nil {
		return "", err
	}
	s.world.PublishPrices(map[string]cloud.TypePrices{
		instanceType: {OnDemand: map[string]float64{zone: onDemand}, Spot: map[string]float64{zone: spot}},
	})
	return "", nil
}
