package aws

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// cloudErrorsByCode maps the error codes of EC2, Auto Scaling and EKS to the errors of package cloud.
var cloudErrorsByCode = map[string]error{
	// The cloud has no capacity.
	"InsufficientInstanceCapacity": cloud.ErrInsufficientCapacity,
	"InsufficientHostCapacity":     cloud.ErrInsufficientCapacity,
	"InsufficientCapacity":         cloud.ErrInsufficientCapacity,
	"SpotMaxPriceTooLow":           cloud.ErrInsufficientCapacity,
	"UnfulfillableCapacity":        cloud.ErrInsufficientCapacity,
	"Unsupported":                  cloud.ErrInsufficientCapacity,

	// Only this group is full.
	"InsufficientFreeAddressesInSubnet": cloud.ErrGroupFull,
	"ReservationCapacityExceeded":       cloud.ErrGroupFull,

	// A quota of the account is reached, which affects all zones.
	"VcpuLimitExceeded":            cloud.ErrQuota,
	"InstanceLimitExceeded":        cloud.ErrQuota,
	"LimitExceeded":                cloud.ErrQuota,
	"VolumeLimitExceeded":          cloud.ErrQuota,
	"MaxSpotInstanceCountExceeded": cloud.ErrQuota,
	"MaxFleetCountExceeded":        cloud.ErrQuota,

	// Nothing was changed.
	"ResourceContention":        cloud.ErrThrottled,
	"ScalingActivityInProgress": cloud.ErrThrottled,

	// The first call with this token is still running.
	"IdempotentCallInProgress": cloud.ErrUnknownOutcome,
	"RequestTimeout":           cloud.ErrUnknownOutcome,
	"RequestTimeoutException":  cloud.ErrUnknownOutcome,

	// The token was used with other parameters.
	"IdempotentParameterMismatch": cloud.ErrRejected,
}

// classify wraps an SDK error with one of the errors of package cloud.
func classify(err error) error {
	return fmt.Errorf("%w: %w", toCloudError(err), err)
}

// toCloudError maps an SDK error to one of the errors of package cloud. In case of doubt, it returns ErrUnknownOutcome,
// because repeating a successful launch with another token would cost money.
func toCloudError(err error) error {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		if cloudErr, known := cloudErrorForCode(api.ErrorCode(), api.ErrorMessage()); known {
			return cloudErr
		}
	}
	if resp, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		switch status := resp.HTTPStatusCode(); {
		case status == http.StatusTooManyRequests:
			return cloud.ErrThrottled
		case status >= 400 && status < 500:
			return cloud.ErrRejected
		}
		return cloud.ErrUnknownOutcome
	}
	if wasSent(err) {
		return cloud.ErrUnknownOutcome
	}
	return cloud.ErrRejected // The request was not sent, because of its credentials, endpoint or parameters.
}

// cloudErrorForCode returns the error of package cloud for an AWS error code, and whether the code is known.
func cloudErrorForCode(code, message string) (cloudErr error, known bool) { //nolint:revive // the error is the result
	if cloudErr, ok := cloudErrorsByCode[code]; ok {
		return cloudErr, true
	}
	if _, ok := retry.DefaultThrottleErrorCodes[code]; ok {
		return cloud.ErrThrottled, true
	}
	if code == "ValidationError" &&
		mentions(message, "max size", "maxsize", "maximum size", "above max value", "maximum capacity") {
		return cloud.ErrGroupFull, true
	}
	return nil, false
}

// violatesMinimumSize reports whether a termination failed because of the minimum size of the group. AWS has no error code for that.
func violatesMinimumSize(message string) bool {
	return mentions(message, "min size", "minsize", "minimum", "below min")
}

func mentions(message string, parts ...string) bool {
	message = strings.ToLower(message)
	for _, s := range parts {
		if strings.Contains(message, s) {
			return true
		}
	}
	return false
}

// wasSent reports whether a request without an answer may have reached AWS.
func wasSent(err error) bool {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return true
	}
	if _, ok := errors.AsType[*smithyhttp.RequestSendError](err); ok {
		return true
	}
	if _, ok := errors.AsType[*smithy.CanceledError](err); ok {
		return true
	}
	_, ok := errors.AsType[*smithy.DeserializationError](err)
	return ok
}
