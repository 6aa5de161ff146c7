package client

import (
	"net/http"
	"strconv"
	"strings"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/internal/format/wire"
)

// maxResponse is the size in bytes of the largest message that the client accepts from a server.
const maxResponse = 64 << 20

var answerLimit = strconv.Itoa(maxResponse)

// limitClient sends maxResponse in a request header. The server then returns a smaller page or an error instead of a
// larger response.
type limitClient struct{ next connect.HTTPClient }

// Do implements connect.HTTPClient.
func (c limitClient) Do(r *http.Request) (*http.Response, error) {
	r.Header.Set(wire.AnswerLimitHeader, answerLimit)
	return c.next.Do(r)
}

// oversized reports whether the client has refused a message above maxResponse, which only an older server sends. It
// also checks the error's text, because Connect uses the same code when an overloaded proxy resets the stream.
func oversized(err error) bool {
	return connect.CodeOf(err) == connect.CodeResourceExhausted && !connect.IsWireError(err) &&
		strings.Contains(err.Error(), "larger than configured max")
}
