package apierror

import (
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/event"
)

func TestALongMessageFitsIntoTrailers(t *testing.T) {
	t.Parallel()
	long := event.Errorf(event.CodeInvalid, "%s", strings.Repeat("ü", 5000))
	if got := ForProtocol(connect.ProtocolGRPC, long); trailerBytes(got) > maxTrailers || !strings.HasSuffix(got.Message, "ü…") {
		t.Errorf("got %d bytes: %.50s", trailerBytes(got), got.Message)
	}
	if got := ForProtocol(connect.ProtocolConnect, long); got != long {
		t.Errorf("connect: got %v", got)
	}
}
