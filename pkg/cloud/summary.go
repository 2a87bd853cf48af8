package cloud

import (
	"errors"
	"strings"
)

// apiError is an answer of a cloud's API. The errors of the AWS SDK implement it.
type apiError interface {
	error
	ErrorCode() string
	ErrorMessage() string
}

// Summary returns what a user needs to know of a provider's error. It leaves out the chain of calls and the category of the error, which
// belong in the log. It is empty for a PartialLaunchError without details.
func Summary(err error) string {
	var partial *PartialLaunchError
	var answer apiError
	switch {
	case errors.As(err, &partial):
		return partial.Detail
	case errors.As(err, &answer):
		return answer.ErrorCode() + ": " + answer.ErrorMessage()
	}
	text := err.Error()
	for _, category := range []error{ErrThrottled, ErrUnknownOutcome, ErrStale, ErrRejected} {
		if !errors.Is(err, category) {
			continue
		}
		if _, cause, isWrapped := strings.Cut(text, category.Error()+": "); isWrapped {
			return cause
		}
		return strings.TrimSuffix(text, ": "+category.Error())
	}
	return text
}
