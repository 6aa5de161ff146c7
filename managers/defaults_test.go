package managers_test

import (
	"context"
	"errors"
	"fmt"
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

// declaring is a cluster whose client has a declaration. Its first calls find the feature level too low.
type declaring struct {
	*managerstest.Cluster
	version  string
	refusals int
}

func (c *declaring) Defaults() string { return c.version }

func (c *declaring) Subscribe(ctx context.Context, s event.Subscription, start managers.Start) error {
	if c.refusals > 0 {
		c.refusals--
		return &defaults.LevelError{Declared: defaults.V07, Needed: 7, Has: 6}
	}
	return c.Cluster.Subscribe(ctx, s, start)
}

// handlesEarlierEvent runs a manager for a minute, on a cluster that already has an event.
func handlesEarlierEvent(t *testing.T, cfg managers.Config, c declaring) (handled bool, err error) {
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

func TestDefaultsOfAManagerAndItsClient(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		manager, client string
		now, handled    bool
		code            event.Code
	}{
		{},
		{manager: "0.6"},
		{manager: "0.7", handled: true},
		{client: "0.7", handled: true},
		{manager: "0.7", client: "0.7", now: true},
		{manager: "0.6", client: "0.7", code: event.CodeInvalid},
		{manager: "0.99", code: event.CodeInvalid},
	} {
		handled, err := handlesEarlierEvent(t, managers.Config{Defaults: c.manager, Start: managers.Start{Now: c.now}}, declaring{version: c.client})
		if handled != c.handled || event.CodeOf(err) != c.code {
			t.Errorf("got %v and %v, want %+v", handled, err, c)
		}
	}
}

func TestAManagerWaitsForTheLevelOfItsDefaults(t *testing.T) {
	t.Parallel()
	for refusals, want := range map[int]bool{3: true, 1000: false} {
		var log strings.Builder
		cfg := managers.Config{Defaults: "0.7", Logger: slog.New(slog.NewTextHandler(&log, nil))}
		handled, err := handlesEarlierEvent(t, cfg, declaring{refusals: refusals})
		if handled != want || err != nil || !strings.Contains(log.String(), "the cluster has level 6") {
			t.Errorf("after %d refusals: got %v and %v, want %v; log: %s", refusals, handled, err, want, &log)
		}
	}
}

func TestDefaultsOfAnEmptyListOfTypes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version string
		types   []string
		refused bool
	}{{"", []string{}, false}, {"0.7", nil, false}, {"0.7", []string{}, true}} {
		m, err := managers.New("m", managers.Config{Defaults: c.version, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		m.HandleProcess(managers.Process{Command: []string{"true"}}, c.types...)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := m.Run(ctx, managerstest.NewCluster()); strings.HasSuffix(fmt.Sprint(err), "[empty-value]") != c.refused {
			t.Errorf("got %v, want %+v", err, c)
		}
	}
}

func TestDefaultsOfATestClustersBuckets(t *testing.T) {
	t.Parallel()
	c := managerstest.NewCluster()
	c.CreateBucket("stock")
	for _, version := range []defaults.Version{defaults.Undeclared, defaults.V07} {
		for bucket, isMissing := range map[string]bool{"default": false, "stock": false, "stokc": version == defaults.V07} {
			_, err := c.ReadKey(defaults.With(t.Context(), version), bucket, "rice")
			if errors.Is(err, nobucket.ErrMissing) != isMissing || (event.CodeOf(err) == event.CodeNotFound) == isMissing {
				t.Errorf("bucket %s with the defaults %q: got %v", bucket, version, err)
			}
		}
	}
}

// deleting is a cluster on which somebody deletes a subscription before its creation is answered.
type deleting struct{ *managerstest.Cluster }

func (deleting) Subscribe(_ context.Context, s event.Subscription, _ managers.Start) error {
	return event.Errorf(event.CodeNotFound, "subscription %q does not exist", s.Name)
}

func TestDefaultsOfADeletionWhileTheManagerSubscribes(t *testing.T) {
	t.Parallel()
	for version, isDeleted := range map[string]bool{"": false, "0.7": true} {
		m, err := managers.New("m", managers.Config{Defaults: version})
		if err != nil {
			t.Fatal(err)
		}
		managers.Handle(m, "placed", func(context.Context, struct{}) (managers.Effects, error) { return managers.Effects{}, nil })
		err = m.Run(t.Context(), deleting{managerstest.NewCluster()})
		if event.CodeOf(err) != event.CodeNotFound || errors.Is(err, managers.ErrDeleted) != isDeleted {
			t.Errorf("with the defaults %q: Run returns %v", version, err)
		}
	}
}
