package server

import (
	"fmt"
	"regexp"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// Whoever has a lost token has commits under way, which were checked before it was deleted.
func TestADeletedTokenIsWorthlessWithinASecond(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	if err := g.admin.SetRole(g.ctx, client.Role{Name: "lost", Grants: []client.Grant{
		{May: []string{"append", "read"}, Names: map[string][]string{"streams": {"*"}}},
	}}); err != nil {
		t.Fatal(err)
	}
	g.bind("lost", "lost")
	thief := g.as("lost")

	var mu sync.Mutex
	refused := map[string]error{} // by who was refused
	var ended sync.WaitGroup
	end := func(who string, err error) {
		mu.Lock()
		defer mu.Unlock()
		refused[who] = err
	}
	seen := make(chan struct{})
	ended.Go(func() {
		var once sync.Once
		for _, err := range thief.Tail(g.ctx, client.Query{Stream: "s"}) {
			if err != nil {
				end("the tail", err)
				return
			}
			once.Do(func() { close(seen) })
		}
	})
	for i := range 64 { // they share a stream, in which their commits are pipelined
		ended.Go(func() {
			for {
				if _, err := thief.Append(g.ctx, "s", event.ExpectAny, event.Event{Type: "t", Source: "/thief"}); err != nil {
					end(fmt.Sprint("writer ", i), err)
					return
				}
			}
		})
	}
	ended.Go(func() { end("the insistent writer", g.insist("lost", "s")) })
	select {
	case <-seen:
	case <-g.ctx.Done():
		t.Fatal("nothing was written")
	}

	list, err := g.admin.Access(g.ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, token := range list.Tokens {
		if token.Name == "lost" {
			err = g.admin.DeleteToken(g.ctx, token)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	deleted := time.Now()
	// Behind the deletion, which was applied before its answer.
	mark, err := g.admin.Append(g.ctx, "mark", event.ExpectAny, event.Event{Type: "t", Source: "/admin"})
	if err != nil {
		t.Fatal(err)
	}
	ended.Wait()
	if took := time.Since(deleted); took > 3*time.Second { // a second, and what a busy machine adds
		t.Errorf("the last was refused after %v", took)
	}
	for who, err := range refused {
		if !lostToken.MatchString(err.Error()) {
			t.Errorf("%s ended with %v", who, err)
		}
	}
	for e, err := range g.admin.Read(g.ctx, client.Query{Stream: "s", From: mark.Position}) {
		t.Fatalf("behind the deletion stands %d of the thief, %v", e.Position, err)
	}
}

// lostToken matches the errors that the holder of a deleted token gets. A commit that was under way is
// denied, or the client does not know its outcome and says why. An open call ends so that a client
// opens another one, and learns there why.
var lostToken = regexp.MustCompile(`unauthenticated: the token|^denied: |the rights of the stream's caller have changed`)

// insist appends to a stream in one call, without a look at the answers, and returns its end. The
// client does not do that: it opens another call when a commit is to be sent again.
func (g *gate) insist(as, stream string) error {
	open := connect.NewRequest(&edriv1.Commit{Ops: []*edriv1.Op{{Op: &edriv1.Op_OpenSession{OpenSession: &edriv1.OpenSession{}}}}})
	open.Header().Set("Authorization", "Bearer "+g.tokens[as])
	opened, err := connect.NewClient[edriv1.Commit, edriv1.CommitResult](g.http, g.URL()+rpcnames.EventsCommitProcedure).CallUnary(g.ctx, open)
	if err != nil {
		return err
	}
	call := connect.NewClient[edriv1.CommitFrame, edriv1.CommitResultFrame](g.http, g.URL()+rpcnames.EventsCommitStreamProcedure).CallBidiStream(g.ctx)
	call.RequestHeader().Set("Authorization", "Bearer "+g.tokens[as])
	for sequence := uint64(1); ; {
		err := call.Send(&edriv1.CommitFrame{Commits: []*edriv1.Commit{{
			Session: opened.Msg.Results[0].GetSessionOpened().Session, Sequence: sequence,
			Ops: []*edriv1.Op{{Op: &edriv1.Op_Append{Append: &edriv1.Append{Stream: stream, Event: &edriv1.CloudEvent{
				Id: fmt.Sprint(sequence), Source: "/insistent", SpecVersion: "1.0", Type: "t",
			}}}}},
		}}})
		answer, ended := call.Receive()
		if ended != nil {
			return ended
		}
		if err != nil {
			return err
		}
		if !answer.Results[0].Open {
			sequence++
		}
	}
}
