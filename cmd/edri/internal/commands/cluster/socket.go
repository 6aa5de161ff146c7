package cluster

import (
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

const (
	// downAfter is the age of its last health report at which a member counts as down. Members report every second.
	downAfter      = 3 * time.Second
	adviceOnSocket = "add --tls, or give --server a network address"
)

// isUpButUnasked reports whether the client has refused to call a node that is known to run. A client with a socket
// and no credential calls no other node. The node behind the socket still gets the health reports of all members.
func isUpButUnasked(n explain.Node, answers []explain.Node) bool {
	if event.CodeOf(n.Err) != event.CodeInvalid {
		return false
	}
	for _, local := range answers {
		if !strings.HasPrefix(local.URL, "unix:") {
			continue
		}
		for _, m := range local.Status.Members {
			if m.APIURL == n.URL && m.Pulse.Known && m.Pulse.Age < downAfter {
				return true
			}
		}
	}
	return false
}
