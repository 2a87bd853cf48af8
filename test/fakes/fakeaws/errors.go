package fakeaws

import (
	"errors"
	"fmt"
	"net/http"
)

// apiError is an error response to a call.
type apiError struct {
	status  int
	code    string
	message string
}

// Error implements error.
func (e *apiError) Error() string { return e.code + ": " + e.message }

// refuse returns an ordinary error response with status 400.
func refuse(code, format string, args ...any) error {
	return &apiError{status: http.StatusBadRequest, code: code, message: fmt.Sprintf(format, args...)}
}

func invalid(format string, args ...any) error { return refuse("ValidationError", format, args...) }

// asAPIError converts any error to an error response.
func asAPIError(err error) *apiError {
	var api *apiError
	if errors.As(err, &api) {
		return api
	}
	return &apiError{status: http.StatusInternalServerError, code: "InternalFailure", message: err.Error()}
}

// errorResponse returns the error response for a call that this fault refuses. Each service words it differently.
func (f *activeFault) errorResponse(service string) *apiError {
	e := &apiError{status: http.StatusBadRequest, code: "Throttling", message: "Rate exceeded"}
	switch service {
	case serviceEC2:
		e = &apiError{
			status:  http.StatusServiceUnavailable,
			code:    "RequestLimitExceeded",
			message: "Request limit exceeded.",
		}
	case serviceEKS:
		e = &apiError{status: http.StatusTooManyRequests, code: "ThrottlingException", message: "Rate exceeded"}
	case servicePricing, serviceSQS:
		e.code = "ThrottlingException"
	}
	if f.Kind == Refuse {
		e.status, e.message = http.StatusBadRequest, "refused by a scripted fault"
	}
	if f.Code != "" {
		e.code = f.Code
	}
	if f.Message != "" {
		e.message = f.Message
	}
	return e
}

// launchRefusal returns the error code and message with which EC2 refuses to launch an instance in g.
func (f *activeFault) launchRefusal(g *group) (code, message string) {
	switch {
	case f.Kind == QuotaExceeded && g.cfg.CapacityType == Spot:
		code, message = "MaxSpotInstanceCountExceeded", "Max spot instance count exceeded"
	case f.Kind == QuotaExceeded:
		code = "VcpuLimitExceeded"
		message = fmt.Sprintf("You have requested more vCPU capacity than your current vCPU limit allows for the "+
			"instance bucket that %s belongs to.", g.cfg.InstanceType)
	default:
		code = "InsufficientInstanceCapacity"
		message = fmt.Sprintf("We currently do not have sufficient %s capacity in the Availability Zone you "+
			"requested (%s).", g.cfg.InstanceType, g.cfg.Zone)
	}
	if f.Code != "" {
		code = f.Code
	}
	if f.Message != "" {
		message = f.Message
	}
	return code, message
}
