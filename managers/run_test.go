package managers_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/managers/managerstest"
)

// upgrading is a cluster whose first calls find its nodes too old.
type upgrading struct {
	*managerstest.Cluster
	refusals int
}

func (c *upgrading) Subscribe(ctx context.Context, s event.Subscription, start managers.Start) error {
	if c.refusals > 0 {
		c.refusals--
		return &defaults.OldNodeError{URL: "http://n1", Version: "v0.7.0"}
	}
	return c.Cluster.Subscribe(ctx, s, start)
}

// handlesEarlierEvent runs a manager for a minute, on a cluster that already has an event.
func handlesEarlierEvent(t *testing.T, cfg managers.Config, c upgrading) (handled bool, err error) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		c.Cluster = managerstest.NewCluster()
		if _, err := c.Append(ctx, "", event.Event{ID: "1", Source: "/shop", Type: "placed"}); err != nil {
			t.Fatal(err)
		}
		var m *managers.Manager
		m, err = managers.New("m", cfg)
		if err != nil {
			return
		}
		managers.Handle(m, "placed", func(context.Context, struct{}) (managers.Effects, error) {
			handled = true
			return managers.Effects{}, nil
		})
		err = m.Run(ctx, &c)
	})
	return handled, err
}

func TestAManagerBeginsAtTheFirstEventWithAnySupportedDefaults(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		defaults     string
		now, handled bool
		code         event.Code
	}{
		{handled: true},
		{now: true},
		{defaults: "0.7", handled: true},
		{defaults: "0.6", code: event.CodeInvalid},
		{defaults: "0.99", code: event.CodeInvalid},
	} {
		handled, err := handlesEarlierEvent(t, managers.Config{Defaults: c.defaults, Start: managers.Start{Now: c.now}}, upgrading{})
		if handled != c.handled || event.CodeOf(err) != c.code {
			t.Errorf("got %v and %v, want %+v", handled, err, c)
		}
	}
}

func TestAManagerWaitsUntilTheNodesAreUpgraded(t *testing.T) {
	t.Parallel()
	for refusals, want := range map[int]bool{3: true, 1000: false} {
		var log strings.Builder
		cfg := managers.Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}
		handled, err := handlesEarlierEvent(t, cfg, upgrading{refusals: refusals})
		if handled != want || err != nil || !strings.Contains(log.String(), "upgrade the nodes first") {
			t.Errorf("after %d refusals: got %v and %v, want %v; log: %s", refusals, handled, err, want, &log)
		}
	}
}

func TestAnEmptyListOfTypesIsRefused(t *testing.T) {
	t.Parallel()
	for want, types := range map[event.Code][]string{"": nil, event.CodeInvalid: {}} {
		m := newManager(t, managers.Config{Logger: slog.New(slog.DiscardHandler)})
		m.HandleProcess(managers.Process{Command: []string{"true"}}, types...)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := m.Run(ctx, managerstest.NewCluster()); event.CodeOf(err) != want {
			t.Errorf("%#v: got %v, want the code %q", types, err, want)
		}
	}
}

func TestATestClusterRefusesAReadOfAMissingBucket(t *testing.T) {
	t.Parallel()
	c := managerstest.NewCluster()
	c.CreateBucket("stock")
	for bucket, isMissing := range map[string]bool{"default": false, "stock": false, "stokc": true} {
		_, err := c.ReadKey(t.Context(), bucket, "rice")
		if errors.Is(err, nobucket.ErrMissing) != isMissing || (event.CodeOf(err) == event.CodeNotFound) == isMissing {
			t.Errorf("bucket %s: got %v", bucket, err)
		}
	}
}

// deleting is a cluster on which somebody deletes a subscription before its creation is answered.
type deleting struct{ *managerstest.Cluster }

func (deleting) Subscribe(_ context.Context, s event.Subscription, _ managers.Start) error {
	return event.Errorf(event.CodeNotFound, "subscription %q does not exist", s.Name)
}

func TestADeletionWhileTheManagerSubscribesIsErrDeleted(t *testing.T) {
	t.Parallel()
	m := newManager(t, managers.Config{})
	managers.Handle(m, "placed", func(context.Context, struct{}) (managers.Effects, error) { return managers.Effects{}, nil })
	err := m.Run(t.Context(), deleting{managerstest.NewCluster()})
	if event.CodeOf(err) != event.CodeNotFound || !errors.Is(err, managers.ErrDeleted) {
		t.Errorf("Run returns %v", err)
	}
}
