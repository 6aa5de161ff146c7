// Command tickets handles the tickets of the web application in this folder. The gateway handles its login.
//
//	edri-server dev --site examples/tickets &
//	go run ./examples/tickets
//
// Customers see and change only their own tickets. This makes Ann a member of the staff, who may do so with all tickets:
//
//	edri kv put --bucket accounts users/ann '{"role":"staff"}'
package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

const bucket = "desk"

// Ticket is the value of three keys: tickets/ID for its page, own/AUTHOR/STATUS/ID for its author's list, and
// all/STATUS/ID for the staff's list.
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
	Text   string `json:"text"`
	User   string `json:"user"`
	Role   string `json:"role"`
}

// Comment is the data of an event in the stream comments/ID.
type Comment struct {
	Text string `json:"text"`
	User string `json:"user"`
}

const (
	openTicket   = schema.Request[Form, Ticket]("ticket.open")
	moveTicket   = schema.Request[Form, Ticket]("ticket.move")
	deleteTicket = schema.Request[Form, Ticket]("ticket.delete")
	addComment   = schema.Request[Form, Ticket]("ticket.comment")
	commented    = schema.Notification[Comment]("ticket.commented")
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

// remove deletes a ticket's keys. If another request changes the ticket first, the commit fails, and this request is
// handled again.
func (d desk) remove(ctx context.Context, f Form) (Ticket, error) {
	t, revision, err := d.find(ctx, f)
	if err != nil {
		return t, err
	}
	e := managers.EffectsFrom(ctx)
	e.Keys = append(e.Keys, managers.KeyChange{Bucket: bucket, Key: "tickets/" + t.ID, Delete: true, Expected: &revision})
	for _, key := range t.listKeys() {
		e.Delete(bucket, key)
	}
	return t, nil
}

func (d desk) comment(ctx context.Context, f Form) (Ticket, error) {
	t, _, err := d.find(ctx, f)
	if err == nil {
		managers.EmitEvent(managers.EffectsFrom(ctx), "comments/"+t.ID, commented, Comment{Text: f.Text, User: f.User})
	}
	return t, err
}

func (t Ticket) listKeys() []string {
	return []string{"own/" + t.Author + "/" + t.Status + "/" + t.ID, "all/" + t.Status + "/" + t.ID}
}

func (t Ticket) save(e *managers.Effects) {
	for _, key := range append(t.listKeys(), "tickets/"+t.ID) {
		e.Put(bucket, key, t)
	}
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
	managers.HandleRequest(m, addComment, d.comment)
	managers.HandleRequest(m, checkTicket, d.checkTicket)
	managers.HandleRequest(m, checkStaff, d.checkStaff)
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
