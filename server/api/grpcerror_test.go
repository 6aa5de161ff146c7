package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// clientTrailers is how many bytes of trailers a client of gRPC in Python or Java takes for
// certain; it counts names and values.
const clientTrailers = 8 << 10

// The trailers with the errors of a large batch have bounds over gRPC, and tell how many
// errors are left out. Other protocols carry all.
func TestTheErrorsOfALargeBatchFitIntoTrailers(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	const refused = 900
	commit := &edriv1.Commit{}
	for i := range refused {
		commit.Ops = append(commit.Ops, &edriv1.Op{Op: &edriv1.Op_Append{Append: &edriv1.Append{
			Stream: fmt.Sprintf("ströme/%d", i), Expected: &edriv1.Append_Revision{Revision: 7},
			Event: &edriv1.CloudEvent{Id: fmt.Sprint(i), Source: "/s", SpecVersion: "1.0", Type: "t"},
		}}})
	}
	for name, tc := range map[string]struct {
		options []connect.ClientOption
		all     bool
	}{
		"connect": {nil, true}, "gRPC": {[]connect.ClientOption{connect.WithGRPC()}, false},
	} {
		sizes := &trailerSizes{next: http2Client(t).Transport}
		c := connect.NewClient[edriv1.Commit, edriv1.CommitResult](&http.Client{Transport: sizes}, f.url+rpcnames.EventsCommitProcedure, tc.options...)
		_, err := c.CallUnary(testContext(t), connect.NewRequest(commit))
		own, failed := errorwire.Decode(wire.ErrorDetail(err))
		if failed != nil || own.Code != event.CodeCheckFailed || len(own.Violations) == 0 {
			t.Fatalf("%s: got %v, want a check_failed with details", name, err)
		}
		left := refused - len(own.Violations)
		if (left == 0) != tc.all {
			t.Errorf("%s: %d of %d errors are left out", name, left, refused)
		}
		if told := fmt.Sprintf("%d of them are not listed here", left); left > 0 && !(strings.Contains(err.Error(), told) && strings.Contains(own.Message, told)) {
			t.Errorf("%s: the error does not say that %s: %.200s", name, told, err)
		}
		if n := sizes.of(); n > clientTrailers {
			t.Errorf("%s: %d bytes of trailers", name, n)
		}
	}
}

// trailerSizes notes the response, to measure its trailers once it is read.
type trailerSizes struct {
	next     http.RoundTripper
	response *http.Response
}

func (s *trailerSizes) RoundTrip(r *http.Request) (response *http.Response, err error) {
	s.response, err = s.next.RoundTrip(r)
	return s.response, err
}

func (s *trailerSizes) of() (bytes int) {
	for _, block := range []http.Header{s.response.Header, s.response.Trailer} { // an answer of an error alone has one
		for name, values := range block {
			for _, v := range values {
				bytes += len(name) + len(v) + 32 // as HTTP/2 counts
			}
		}
	}
	return bytes
}
