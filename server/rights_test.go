package server

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/config"
)

// leaderless is a node that cannot catch up.
type leaderless struct{ replica }

func (leaderless) Await(context.Context, bool, event.Position) error {
	return event.Errorf(event.CodeUnavailable, "no leader is known")
}

func (r *rights) heardAgo(ago time.Duration) {
	at := time.Now().Add(-ago)
	r.heard.Store(&at)
}

// A node that is cut off does not learn that rights were taken away.
func TestRightsAreOutdatedWithoutALeader(t *testing.T) {
	t.Parallel()
	r := &rights{Access: access.New()} // nobody has rights without a state
	for ago, want := range map[time.Duration]bool{0: false, servesAlone - time.Second: false, servesAlone + time.Second: true} {
		r.heardAgo(ago)
		if got := r.Outdated(); got != want {
			t.Errorf("without a leader for %v: %v", ago, got)
		}
	}
}

// To know the leader again is not to know its entries.
func TestANodeThatWasCutOffCatchesUpBeforeItServes(t *testing.T) {
	t.Parallel()
	s := start(t, single(t))
	s.awaitReady(t)
	r := newRights(access.New(), s.node, nil, false)
	for _, after := range []string{"the start", "a long break"} {
		if r.hear(); !r.Behind() {
			t.Errorf("it serves after %s", after)
		}
		if err := r.CatchUp(t.Context(), ""); err != nil || r.Behind() {
			t.Errorf("it does not serve after %s and catching up: %v", after, err)
		}
		r.heardAgo(servesAlone + time.Second)
	}
}

// Whoever reaches a node off the loopback interface must not find an open cluster by mistake.
func TestAnOpenClusterStaysOnItsMachineUnlessTold(t *testing.T) {
	t.Parallel()
	s := start(t, single(t))
	s.awaitReady(t)
	exposed := newRights(s.machines.Access, s.node, nil, true)
	if err := exposed.learn(t.Context()); !errors.Is(err, config.ErrConfig) || !exposed.Behind() {
		t.Errorf("an open cluster leaves its machine: %v", err)
	}
	alone := newRights(s.machines.Access, leaderless{s.node}, nil, true)
	alone.heardAgo(servesAlone + time.Second)
	if err := alone.learn(t.Context()); !errors.Is(err, config.ErrConfig) {
		t.Errorf("an open cluster without a leader leaves its machine: %v", err)
	}
	if r := newRights(s.machines.Access, leaderless{s.node}, nil, false); r.Behind() {
		t.Error("an open cluster on its machine needs a leader")
	}
	if err := clientOf(t, s).UnbindRole(t.Context(), access.Anonymous, access.Admin); err != nil {
		t.Fatal(err)
	}
	if err := exposed.learn(t.Context()); err != nil || exposed.Behind() {
		t.Errorf("a closed cluster: %v", err)
	}
}
