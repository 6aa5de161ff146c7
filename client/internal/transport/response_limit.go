package transport

import (
	"net/http"
	"strconv"
	"strings"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/internal/format/duplex"
	"github.com/edri-io/edri/internal/format/wire"
)

// MaxResponse is the size in bytes of the largest message that the client accepts from a server.
const MaxResponse = 64 << 20

var answerLimit = strconv.Itoa(MaxResponse)

// LimitClient sends MaxResponse in a request header. The server then returns a smaller page or an error instead of a
// larger response.
type LimitClient struct{ Next connect.HTTPClient }

// Do implements connect.HTTPClient. It also joins the parts of a stream's messages, because all calls pass here.
func (c LimitClient) Do(r *http.Request) (*http.Response, error) {
	r.Header.Set(wire.AnswerLimitHeader, answerLimit)
	return c.Next.Do(duplex.WholeMessages(r))
}

// Oversized reports whether the client has refused a message above MaxResponse. It also checks the error's text,
// because Connect uses the same code when an overloaded proxy resets the stream.
func Oversized(err error) bool {
	return connect.CodeOf(err) == connect.CodeResourceExhausted && !connect.IsWireError(err) &&
		strings.Contains(err.Error(), "larger than configured max")
}
