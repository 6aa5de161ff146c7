package host_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func (b body) farewell() string { return fmt.Sprint(b.Code, " ", b.Subscription, " ", b.Retry) }

func TestADeletedSubscriptionEndsOnlyItsMember(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("mail", "chat", "bill")
	const subscriptions = `"subscriptions":[{"name":"mail"},{"name":"chat","tunnels":1},{"name":"bill"}]`
	n.must(n.DeleteSubscription(n.ctx, "chat"))
	s := n.connect(script{hello: subscriptions})
	equal(t, s.next("deleted").Subscription, "chat") // while it was not connected

	n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: "mail", Source: "/test"}))
	running := s.next("deliver")
	n.must(n.DeleteSubscription(n.ctx, "mail"))
	equal(t, s.next("abort").ID, running.ID)
	equal(t, s.next("deleted").Subscription, "mail")
	s.say(`{"ack":{"id":%d}}`, running.ID)

	n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: "bill", Source: "/test"}))
	s.say(`{"ack":{"id":%d,"append":[{"stream":"bills","event":{"type":"billed"}}]}}`, s.next("deliver").ID)
	equal(t, n.first("bills").Type, "billed")

	n.must(n.DeleteSubscription(n.ctx, "bill"))
	equal(t, s.next("bye").farewell(), "not_found bill false")
}

func TestWorkflowsOutliveTheLastSubscriptionOfTheirWorker(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	hello := workflowW + `,"subscriptions":[{"name":"mail"}]`
	s := n.connect(script{hello: hello, code: func(f *flow) { f.returns("7") }})
	equal(t, s.next("deleted").Subscription, "mail")
	equal(t, n.result("1"), "7")
	s.say(`{"bye":{}}`)
	equal(t, s.next("bye").Code, "")
}

func TestASubscriptionOfAnotherEpochDoesNotCountAsDeleted(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("bill")
	const hello = `"subscriptions":[{"name":"mail","epoch":%q},{"name":"bill"}]`
	other := strings.Repeat("ab", len(event.Epoch{}))
	equal(t, n.connect(script{hello: fmt.Sprintf(hello, other)}).next("bye").farewell(), "epoch_changed mail true")
	equal(t, n.connect(script{hello: fmt.Sprintf(hello, "x")}).next("bye").Code, "invalid")
}
