package client

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// movedMember is a cluster whose status has, for its second node, a URL at which another
// cluster's node stands by now. The client knows the URL only by that.
func movedMember(t *testing.T) (ours, other *fakeCluster, c *Client) {
	t.Helper()
	ours, other = newFakeCluster(t, 1), newFakeCluster(t, 1)
	other.epoch = []byte("another cluster.")
	configured := ours.nodes[0].url
	ours.with(func() {
		ours.nodes = append(ours.nodes, &fakeNode{cluster: ours, index: 1, url: other.nodes[0].url})
	})
	t.Cleanup(func() { ours.nodes = ours.nodes[:1] }) // before they are stopped
	c = ours.client(t, Config{Servers: []string{configured}})
	c.cluster.WatchEvery = 10 * time.Millisecond
	return ours, other, c
}

func TestAnotherClusterAtAnOldURLIsNotWrittenTo(t *testing.T) {
	t.Parallel()
	ours, other, c := movedMember(t)
	for i := range 20 {
		mustAppend(t, c, "s", name("e", i))
		if i == 10 {
			ours.with(func() { ours.leader = 1 })
			ours.nodes[0].stop()
			ours.nodes[0].restart()
		}
	}
	if ours, other := len(ours.count()), len(other.count()); ours != 20 || other != 0 {
		t.Errorf("%d events are in the cluster, %d in the other one", ours, other)
	}
}

func TestAnotherClusterAtAnOldURLIsNotReadFrom(t *testing.T) {
	t.Parallel()
	ours, other, c := movedMember(t)
	wrong := other.client(t, Config{})
	mustAppend(t, wrong, "s", "wrong")
	mustAppend(t, c, "s", "right")
	ours.nodes[0].stop()
	back := time.AfterFunc(300*time.Millisecond, ours.nodes[0].restart)
	defer back.Stop()
	var got []string
	for e, err := range c.Read(testContext(t), Query{}) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, e.ID)
	}
	if !slices.Equal(got, []string{"right"}) {
		t.Errorf("read %q", got)
	}
}

// A restored cluster has another epoch. Where the client was told to look, it follows.
func TestARestoredClusterIsFollowedAtConfiguredURLs(t *testing.T) {
	t.Parallel()
	cluster := newFakeCluster(t, 3)
	c := cluster.client(t, Config{Servers: []string{cluster.nodes[0].url}})
	mustAppend(t, c, "s", "before")
	cluster.with(func() {
		cluster.epoch, cluster.leader = []byte("after the backup"), 2 // which the client only learned of
		cluster.sessions = map[uint64]*fakeSession{}
	})
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	if _, err := c.Append(ctx, "s", event.ExpectAny, testEvent("after")); err != nil {
		t.Fatal(err)
	}
}

// A restored cluster may have another event at the position of one that a member handles,
// and would take its token.
func TestAMemberTakesNothingToARestoredCluster(t *testing.T) {
	t.Parallel()
	for name, epoch := range map[string]event.Epoch{"any epoch": {}, "its own epoch": event.Epoch([]byte("0123456789abcdef"))} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := newFakeCluster(t, 1)
			sub := cluster.subscribe("sub", 1)
			began, ended := make(chan int, 10), make(chan error, 10)
			r := consume(t, cluster.client(t, Config{}), managers.Consumer{Epoch: epoch, Handle: func(ctx context.Context, d managers.Delivery) managers.Settlement {
				if began <- d.Attempt; d.Attempt == 1 {
					<-ctx.Done()
					ended <- context.Cause(ctx)
				}
				return managers.Settlement{}
			}})
			receive(t, "the event is handled", began)
			cluster.nodes[0].stop()
			cluster.with(func() { cluster.epoch = []byte("after the backup") })
			cluster.nodes[0].restart()
			wantCode(t, receive(t, "the handle ends", ended), event.CodeEpochChanged)
			if !epoch.IsZero() {
				wantCode(t, r.wait(t), event.CodeEpochChanged)
				return
			}
			cluster.eventually(t, "the event is handled again", func() bool { return sub.done[1] == 1 })
			if err := r.end(t); err != nil {
				t.Error(err)
			}
		})
	}
}
