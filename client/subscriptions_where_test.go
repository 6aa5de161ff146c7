package client_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/servertest"
)

func TestAProgramRemovesAWhereOnlyWithAHigherVersion(t *testing.T) {
	slow.Test(t)
	c, err := client.New(client.Config{Servers: []string{node(t)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for i, s := range []event.Subscription{{Where: "data.total > 1"}, {Where: "data.total > 2"}, {}, {Version: 1}} {
		s.Name = "s"
		if err := c.Subscribe(t.Context(), s, managers.Start{}); (err != nil) != (i == 2) || i == 2 && event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("definition %d: got %v", i, err)
		}
	}
}

func TestSelectionsThatCannotMeanWhatTheySayAreRefused(t *testing.T) {
	slow.Test(t)
	c, err := client.New(client.Config{Servers: []string{node(t)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, q := range []client.Query{{Type: "order.*"}, {Type: "order.placed,order.paid"}, {Type: " paid"}, {TypePrefix: "*"}} {
		var got error
		for _, got = range c.Read(t.Context(), q) {
		}
		if event.CodeOf(got) != event.CodeInvalid {
			t.Errorf("%+v: got %v", q, got)
		}
	}
	if _, err := c.Bucket("default").Page(t.Context(), "", "", 0, client.KeyReadOptions{At: 1}); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("a list of earlier values: got %v", err)
	}
}

// A node of the level before could not read the stored where.
func TestASubscriptionIsUncheckedOnlyFromItsFeatureLevel(t *testing.T) {
	slow.Test(t)
	for hold, want := range map[string]string{"true": "feature level 8", "false": "<nil>"} {
		c, err := client.New(client.Config{Servers: []string{servertest.Node(t, map[string]string{"hold-feature-level": hold})}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_, err = c.CreateSubscription(t.Context(), event.Subscription{Name: "s", Where: "unchecked(data.total = 7)"}, managers.Start{First: true})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("hold-feature-level %s: got %v, want %s", hold, err, want)
		}
	}
}
