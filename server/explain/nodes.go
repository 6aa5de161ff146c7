package explain

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
)

// Node is the result of asking one node.
type Node struct {
	URL    string
	Status client.Status
	Err    error
}

// AskNodes asks the client's servers, and then the members that they name. each bounds one question,
// so that a node that hangs does not hold up the others. Most alarms are the leader's alone.
func AskNodes(ctx context.Context, c *client.Client, each time.Duration) []Node {
	answers := askAll(ctx, c, c.Servers(), each)
	known := map[string]bool{} // by URLs without their scheme: a node may name http and be called by https
	place := func(url string) string { return strings.TrimPrefix(strings.TrimPrefix(url, "http://"), "https://") }
	for _, n := range answers {
		known[place(n.URL)] = true
		for _, m := range n.Status.Members {
			// The node that answers knows its own URL by another name perhaps.
			known[place(m.APIURL)] = known[place(m.APIURL)] || m.ServerID == n.Status.NodeID
		}
	}
	var others []string
	for _, n := range answers {
		for _, m := range n.Status.Members {
			if m.APIURL != "" && !known[place(m.APIURL)] {
				known[place(m.APIURL)] = true
				others = append(others, m.APIURL)
			}
		}
	}
	answers = append(answers, askAll(ctx, c, others, each)...)
	slices.SortStableFunc(answers, func(x, y Node) int { return strings.Compare(x.Status.NodeID, y.Status.NodeID) })
	return slices.CompactFunc(answers, func(x, y Node) bool {
		return x.Status.NodeID != "" && x.Status.NodeID == y.Status.NodeID
	})
}

func askAll(ctx context.Context, c *client.Client, urls []string, each time.Duration) []Node {
	answers := make([]Node, len(urls))
	var asking sync.WaitGroup
	for i, u := range urls {
		asking.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, each)
			defer cancel()
			s, err := c.StatusOf(ctx, u)
			answers[i] = Node{u, s, err}
		})
	}
	asking.Wait()
	return answers
}

// Members is the status to tell the members from: the leader's, who alone
// knows how far each is.
func Members(answers []Node) (client.Status, bool) {
	best, found := client.Status{}, false
	for _, n := range answers {
		if n.Err == nil && len(n.Status.Members) > 0 && (!found || n.Status.Role == "leader") {
			best, found = n.Status, true
		}
	}
	return best, found
}

// Lag is how many entries of the log a member lacks.
func Lag(s client.Status, m client.Member) string {
	if s.Role != "leader" || m.MatchIndex == 0 {
		return "-"
	}
	if m.MatchIndex >= s.CommitIndex {
		return "0"
	}
	return fmt.Sprint(s.CommitIndex - m.MatchIndex)
}

// OwnPulse is a node's pulse in its own status.
func OwnPulse(s client.Status) client.Pulse {
	for _, m := range s.Members {
		if m.ServerID == s.NodeID {
			return m.Pulse
		}
	}
	return client.Pulse{}
}

// IsHidden reports whether the caller may not read the status: a node that is ready has a term.
func IsHidden(s client.Status) bool { return s.Ready && s.Term == 0 }
