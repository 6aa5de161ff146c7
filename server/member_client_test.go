package server

import (
	"testing"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAMakersClientHasTheMakersCurrentRights(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("maker", access.Reader, access.Writer)
	c, err := g.clientAs("token/maker")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	e := event.Event{Source: "/test", Type: "note"}
	if _, err := c.Append(g.ctx, "notes", event.ExpectAny, e); err != nil {
		t.Fatal(err)
	}
	if err := g.admin.UnbindRole(g.ctx, "token/maker", access.Writer); err != nil {
		t.Fatal(err)
	}
	_, err = c.Append(g.ctx, "notes", event.ExpectAny, e)
	codeIs(t, "append after the role is gone", err, event.CodeDenied)
}
