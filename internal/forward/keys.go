package forward

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
)

// The idempotency key of a forwarded request stands for one attempt, and names the call if there is one:
//
//	CLUSTER:POSITION/DIGEST[/call:HASH+NANOSECONDS]
//
// A cluster that knows no calls takes it as any other key.
const callMark = "/call:"

// Call returns the name under which a call crosses links. keep is how long clusters must know the call.
func Call(hash ids.Hash, keep time.Duration) string { return fmt.Sprintf("%s+%d", hash, int64(keep)) }

// Key returns the idempotency key of a request with a route (package origin). call may be empty.
func Key(route string, e *event.Event, call string) string {
	// A restored cluster gives a position to another event.
	key := fmt.Sprintf("%s/%.16x", origin.Text(route), sha256.Sum256([]byte(e.Source+"\n"+e.ID)))
	if call == "" {
		return key
	}
	return key + callMark + call
}

// CallOf returns the call that a key names, false if it names none.
func CallOf(key string) (_ ids.Hash, keep time.Duration, ok bool) {
	_, call, _ := strings.Cut(key, callMark)
	text, number, _ := strings.Cut(call, "+")
	hash, ok := ids.Parse(text)
	if !ok {
		return ids.Hash{}, 0, false
	}
	nanoseconds, err := strconv.ParseUint(number, 10, 63)
	return hash, time.Duration(nanoseconds), err == nil
}
