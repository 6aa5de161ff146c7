package client_test

import (
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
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
