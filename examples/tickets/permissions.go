package main

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

const staff = "staff"

// Visit is the data with which the gateway asks about a route that has allow.
type Visit struct {
	Path string `json:"path"`
	User struct {
		Name string `json:"user"`
		Role string `json:"role"`
	} `json:"user"`
}

// Allowed is the response that lets the visitor in. A response without data would refuse.
type Allowed struct{}

const (
	checkTicket = schema.Request[Visit, Allowed]("ticket.check")
	checkStaff  = schema.Request[Visit, Allowed]("staff.check")
)

func (desk) checkStaff(_ context.Context, v Visit) (Allowed, error) {
	if v.User.Role != staff {
		return Allowed{}, &managers.Problem{Status: http.StatusForbidden, Detail: "Only the staff can see all tickets"}
	}
	return Allowed{}, nil
}

// checkTicket guards a ticket's page, with its live updates and its forms.
func (d desk) checkTicket(ctx context.Context, v Visit) (Allowed, error) {
	_, _, err := d.find(ctx, Form{ID: strings.TrimPrefix(v.Path, "/tickets/"), User: v.User.Name, Role: v.User.Role})
	return Allowed{}, err
}

// find returns a ticket that the user may see and change. Another customer's ticket looks like a missing ticket.
func (d desk) find(ctx context.Context, f Form) (t Ticket, revision event.Position, err error) {
	key, err := d.keys.Get(ctx, "tickets/"+f.ID, client.KeyReadOptions{})
	if err == nil {
		err = json.Unmarshal(key.Value, &t)
	}
	code := event.CodeOf(err)
	if code == event.CodeNotFound || code == event.CodeInvalid || err == nil && f.User != t.Author && f.Role != staff {
		return Ticket{}, 0, &managers.Problem{Status: http.StatusNotFound, Detail: "There is no such ticket"}
	}
	return t, key.Revision, err
}
