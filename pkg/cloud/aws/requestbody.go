package aws

import (
	"context"
	"io"

	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// PlainRequestBodies is an entry for the APIOptions of an SDK client. Every client needs it, or it occasionally loses a
// response with the error "use of closed network connection".
//
// The SDK closes the body of a request as soon as the headers of the response have arrived. At that time, net/http may
// still be checking that the body has no bytes beyond its Content-Length. In smithy-go 1.28, the WriteTo method of a
// closed body returns io.EOF, which net/http takes for a failed request, so it closes the connection while the response
// is being read. From Read, the same io.EOF simply means the end, so this option hides WriteTo.
func PlainRequestBodies(s *middleware.Stack) error {
	hideWriteTo := middleware.DeserializeMiddlewareFunc("PlainRequestBody",
		func(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (
			middleware.DeserializeOutput, middleware.Metadata, error,
		) {
			if request, ok := in.Request.(*smithyhttp.Request); ok && request.GetStream() != nil {
				plain, err := request.SetStream(struct{ io.Reader }{request.GetStream()})
				if err != nil {
					return middleware.DeserializeOutput{}, middleware.Metadata{}, err
				}
				in.Request = plain
			}
			return next.HandleDeserialize(ctx, in)
		})
	// This is the last step before a request is sent. Signing and retries come earlier, and can still rewind the body.
	return s.Deserialize.Add(hideWriteTo, middleware.After)
}
