// Command tickets handles the tickets of the web application in this folder. The gateway handles its login.
//
//	edri-server dev --site examples/tickets &
//	go run ./examples/tickets
//
// Users close and delete their own tickets. This lets Ann do so with all tickets:
//
//	edri kv put --bucket accounts users/ann '{"role":"staff"}'
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

const bucket = "desk"

// Ticket is the value of two keys: tickets/ID for its page, and list/STATUS/ID for the list of its status.
type Ticket struct {
	ID     string    `json:"id"`
	Title  string    `json:"title"`
	Author string    `json:"author"`
	Status string    `json:"status"`
	Opened time.Time `json:"opened"`
}

// Form is the data of all requests. User and Role come from the account, and a client cannot set them.
type Form struct {
	ID     string `json:"id"`
	Title  string `json:"title"`
	Status string `json:"status"`
	User   string `json:"user"`
	Role   string `json:"role"`
}

const (
	openTicket   = schema.Request[Form, Ticket]("ticket.open")
	moveTicket   = schema.Request[Form, Ticket]("ticket.move")
	deleteTicket = schema.Request[Form, Ticket]("ticket.delete")
)

// desk has the handlers. Each commits its keys together with its answer.
type desk struct{ keys *client.Bucket }

func (desk) open(ctx context.Context, f Form) (Ticket, error) {
	d := managers.DeliveryFrom(ctx)
	id := fmt.Sprintf("%010d", d.Position) // with leading zeros, keys sort as numbers do
	t := Ticket{ID: id, Title: f.Title, Author: f.User, Status: "open", Opened: d.Stamp}
	t.save(managers.EffectsFrom(ctx))
	return t, nil
}

func (d desk) move(ctx context.Context, f Form) (Ticket, error) {
	t, err := d.remove(ctx, f)
	if err == nil {
		t.Status = f.Status
		t.save(managers.EffectsFrom(ctx))
	}
	return t, err
}

// remove deletes a ticket's keys, if the user may change the ticket. If another request changes it first,
// the commit fails, and this request is handled again.
func (d desk) remove(ctx context.Context, f Form) (t Ticket, err error) {
	key, err := d.keys.Get(ctx, "tickets/"+f.ID, client.KeyReadOptions{})
	if event.CodeOf(err) == event.CodeNotFound {
		return t, &managers.Problem{Status: http.StatusNotFound, Detail: "There is no such ticket"}
	}
	if err == nil {
		err = json.Unmarshal(key.Value, &t)
	}
	if err != nil {
		return t, err
	}
	if f.User != t.Author && f.Role != "staff" {
		return t, &managers.Problem{Status: http.StatusForbidden, Detail: "Only its author and the staff can change a ticket."}
	}
	e := managers.EffectsFrom(ctx)
	e.Keys = append(e.Keys, managers.KeyChange{Bucket: bucket, Key: key.Key, Delete: true, Expected: &key.Revision})
	e.Delete(bucket, "list/"+t.Status+"/"+t.ID)
	return t, nil
}

func (t Ticket) save(e *managers.Effects) {
	e.Put(bucket, "tickets/"+t.ID, t)
	e.Put(bucket, "list/"+t.Status+"/"+t.ID, t)
}

func run(ctx context.Context, config client.Config) error {
	cluster, err := client.New(config)
	if err != nil {
		return err
	}
	defer cluster.Close()
	m, err := managers.New("desk", managers.Config{Concurrency: 100})
	if err != nil {
		return err
	}
	d := desk{cluster.Bucket(bucket)}
	managers.HandleRequest(m, openTicket, d.open)
	managers.HandleRequest(m, moveTicket, d.move)
	managers.HandleRequest(m, deleteTicket, d.remove)
	return m.Run(ctx, cluster)
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, client.FromEnv()); err != nil && ctx.Err() == nil {
		slog.Error("tickets ends", "error", err)
		os.Exit(1)
	}
}
