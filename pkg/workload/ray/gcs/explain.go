package gcs

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Explain returns a message for users about a failed poll. It has no addresses or durations, so that the same cause
// gives the same message.
func Explain(err error) string {
	if err == nil {
		return ""
	}
	if stored, is := errors.AsType[*StoredError](err); is {
		return stored.Message
	}
	var missing NoCredentials
	s, answered := statusOf(err)
	switch {
	case errors.As(err, &missing):
		return missing.Error()
	case errors.Is(err, ErrAnswerTooLarge), answered && s.Code() == codes.ResourceExhausted,
		answered && strings.Contains(s.Message(), ErrAnswerTooLarge.Error()): // gRPC does not wrap the errors of codecs.
		return ErrAnswerTooLarge.Error()
	case Denied(err):
		return "the Ray head rejects the token"
	case Unsupported(err):
		return "the Ray version of the head is not supported"
	case Passive(err):
		return "the Ray head is passive"
	case errors.Is(err, context.DeadlineExceeded), answered && s.Code() == codes.DeadlineExceeded:
		return timedOut
	}
	return unreachable
}

// Obstacle returns the message of Explain, with a remedy, if a setting keeps capmgr from reaching a head. It returns "" if the next
// poll may succeed. isolated says that the RayCluster has a network policy for incoming connections.
func Obstacle(err error, isolated bool) string {
	switch why := Explain(err); {
	case lacksAccess(err): // Unsupported is left out, because a proxy without a route gives the same answer.
		return why
	case isolated && (why == timedOut || why == unreachable):
		return why + ", and spec.networkPolicy must allow capmgr's pods to connect to it"
	}
	return ""
}

func lacksAccess(err error) bool {
	if stored, is := errors.AsType[*StoredError](err); is {
		return stored.LacksAccess
	}
	var missing NoCredentials
	return errors.As(err, &missing) || Denied(err)
}

// StoredError stands for the error of a poll in a file. Explain and Obstacle say the same about it as about the original.
type StoredError struct {
	Message     string `json:"message"`
	LacksAccess bool   `json:"lacksAccess,omitempty"`
}

func (e *StoredError) Error() string { return e.Message }

// Store returns the stored form of an error, or nil if there is none.
func Store(err error) *StoredError {
	if err == nil {
		return nil
	}
	return &StoredError{Message: Explain(err), LacksAccess: lacksAccess(err)}
}

// These messages describe a head that does not answer at all.
const (
	timedOut    = "the Ray head does not answer in time"
	unreachable = "the Ray head cannot be reached"
)

// NoCredentials is an error that says why the credentials that a head requires are not available.
type NoCredentials string

func (e NoCredentials) Error() string { return "no credentials for the Ray head: " + string(e) }

// GRPCStatus makes gRPC return the error unchanged, instead of reporting it as a rejection by the head.
func (e NoCredentials) GRPCStatus() *status.Status { return status.New(codes.Unavailable, e.Error()) }
