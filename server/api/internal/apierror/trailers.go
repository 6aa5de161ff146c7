package apierror

import (
	"fmt"
	"sort"
	"strings"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
)

// maxTrailers is how many bytes an error may have over gRPC, which puts it into trailers:
// its text, and once more with its details. Clients accept 8 KiB of these as a rule. An
// answer with more they refuse, or wait for without end.
const maxTrailers = 6 << 10

// maxText is how many bytes remain of a message that alone is too long.
const maxText = 1 << 10

// ForProtocol returns as much of an error as a protocol can carry. Connect carries all.
func ForProtocol(protocol string, e *event.Error) *event.Error {
	if protocol == connect.ProtocolConnect || trailerBytes(e) <= maxTrailers {
		return e
	}
	short := *e
	if len(short.Message) > maxText {
		short.Message = strings.ToValidUTF8(short.Message[:maxText], "") + "…"
	}
	message := short.Message
	// The first number of violations that is too many.
	n := sort.Search(len(e.Violations), func(n int) bool {
		short.Violations = e.Violations[:n+1]
		return trailerBytes(&short) > maxTrailers
	})
	if more := len(e.Violations) - n; more > 0 {
		short.Message = fmt.Sprintf("%s; %d of them are not listed here", message, more)
	}
	short.Violations = e.Violations[:n]
	return &short
}

// trailerBytes is about how many bytes an error has as trailers.
func trailerBytes(e *event.Error) int {
	text := e.Error()
	escaped := 0
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '%' {
			escaped += 2
		}
	}
	return len(text) + escaped + (len(text)+len(errorwire.Append(nil, e)))*4/3
}
