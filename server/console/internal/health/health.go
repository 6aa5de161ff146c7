package health

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/explain"
)

// StatusTimeout bounds a question to one node about itself.
const StatusTimeout = time.Second

// Within bounds the calls for the alarms, which every page counts in its navigation.
const Within = 2 * StatusTimeout

const maxReadSubscriptions = 1000

// ErrQuorumInDoubt says that a result must not be remembered. Its nodes may still name a leader that they have since lost.
var ErrQuorumInDoubt = errors.New("neither the leader nor a majority of the nodes has answered")

// Report is what needs a person.
type Report struct {
	Nodes         []explain.Node
	Alarms        []explain.Alarm
	Subscriptions []client.SubscriptionInfo
	Failures      client.Failures
	Concerns      Concerns
	Err           error // of reading the subscriptions
}

// Read asks the cluster. mayRead reports whether the user may read some objects of a kind. The only error is
// ErrQuorumInDoubt, which comes with a result.
func Read(ctx context.Context, c *client.Client, mayRead func(core.Object) bool) (Report, error) {
	began := time.Now()
	h := askCluster(ctx, c, mayRead)
	h.Concerns = ConcernsOf(&h)
	if time.Since(began) >= Within && !majorityAnswers(h.Nodes) {
		return h, ErrQuorumInDoubt
	}
	return h, nil
}

func majorityAnswers(nodes []explain.Node) bool {
	answered := 0
	for _, n := range nodes {
		if n.Err == nil {
			answered++
		}
	}
	return 2*answered > len(nodes)
}

func askCluster(ctx context.Context, c *client.Client, mayRead func(core.Object) bool) (h Report) {
	h.Nodes = explain.AskNodes(ctx, c, StatusTimeout)
	h.Alarms = explain.Alarms(h.Nodes)
	if s, _ := explain.Members(h.Nodes); s.LeaderID != "" && mayRead(core.Workflows) {
		h.readFailures(ctx, c)
	}
	if !mayRead(core.Subscriptions) {
		return h
	}
	if s, _ := explain.Members(h.Nodes); s.LeaderID == "" { // the call would wait for one
		h.Err = event.Errorf(event.CodeNotLeader, "only the leader knows the members of subscriptions")
		return h
	}
	ctx, cancel := context.WithTimeout(ctx, Within)
	defer cancel()
	for s, err := range c.Subscriptions(ctx, "", client.AllowStale) {
		if err != nil || len(h.Subscriptions) == maxReadSubscriptions {
			h.Err = err
			break
		}
		h.Subscriptions = append(h.Subscriptions, s)
	}
	slices.SortStableFunc(h.Subscriptions, func(a, b client.SubscriptionInfo) int {
		return cmp.Or(cmp.Compare(b.Behind, a.Behind), cmp.Compare(b.Pending, a.Pending))
	})
	return h
}

// readFailures reads the unresolved failures. A run counts as alarmed only if the reader sees such alarms.
func (h *Report) readFailures(ctx context.Context, c *client.Client) {
	ctx, cancel := context.WithTimeout(ctx, Within)
	defer cancel()
	h.Failures, _ = c.Failures(ctx, "") // a slow leader still tells its alarms
	if !slices.ContainsFunc(h.Alarms, IsFailure) {
		for i := range h.Failures.Counts {
			h.Failures.Counts[i].Alarmed = 0
		}
	}
}

// WithAlarm makes the status of an object red if its concern is red.
func (h Report) WithAlarm(kind, name string, s show.Status) show.Status {
	if c := h.Concerns.Find(kind, name); c != nil && c.Tone == "bad" && s.Tone != "bad" {
		return show.Status{Text: s.Text + ", alarm", Tone: "bad"}
	}
	return s
}

// NodeName returns a node's id without its random part.
func NodeName(id string) string { return strings.TrimSuffix(id, path.Ext(id)) }
