package api

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/workflows/engine"
)

// dialingFollower reaches its leader over the raft port.
type dialingFollower struct {
	follower
	dial func() (net.Conn, error)
}

func (f dialingFollower) DialAPI(context.Context, string) (net.Conn, error) { return f.dial() }

// Only a change that the leader may have got has an unknown outcome. Clients retry all other calls.
func TestAChangeWhoseAnswerTheLeaderOwesHasAnUnknownOutcome(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const lost, stopping, unreachable, older = "the leader is lost", "the follower stops", "no connection", "an older leader"
	for _, c := range []struct {
		fault, procedure string
		want             event.Code
	}{
		{lost, rpcnames.WorkflowsCompleteProcedure, event.CodeOutcomeUnknown},
		{lost, rpcnames.WorkflowsMoveRunsProcedure, event.CodeOutcomeUnknown},
		{lost, rpcnames.LinksCreateProcedure, event.CodeOutcomeUnknown},
		{lost, rpcnames.LinksSkipProcedure, event.CodeOutcomeUnknown},
		{stopping, rpcnames.WorkflowsCompleteProcedure, event.CodeOutcomeUnknown},
		{lost, rpcnames.WorkflowsGetProcedure, event.CodeUnavailable},
		{lost, rpcnames.LinksGetProcedure, event.CodeUnavailable},
		{unreachable, rpcnames.LinksCreateProcedure, event.CodeUnavailable},
		{older, rpcnames.LinksCreateProcedure, event.CodeUnavailable},
	} {
		t.Run(c.fault+c.procedure, func(t *testing.T) {
			t.Parallel()
			lifetime, stop := context.WithCancel(t.Context())
			defer stop()
			conns := make(chan net.Conn, 1)
			leader := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch c.fault {
				case older:
					http.NotFound(w, r)
					return
				case stopping:
					stop()
				case lost:
					_ = (<-conns).Close() // as consensus does
				}
				<-r.Context().Done()
			}))
			node := dialingFollower{follower{newFakeNode(t), ""}, func() (net.Conn, error) {
				if c.fault == unreachable {
					return nil, errors.New("no route")
				}
				conn, err := net.Dial("tcp", strings.TrimPrefix(leader, "http://"))
				conns <- conn
				return conn, err
			}}
			s, err := newService(Config{Node: node, Lifetime: lifetime, Workflows: new(engine.Engine), Links: struct{ Links }{}})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(s.Members.CloseIdleConnections)
			response, err := http.Post(listen(t, s.handler())+c.procedure, "application/json", strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			var got struct{ Message string }
			if err := json.NewDecoder(response.Body).Decode(&got); err != nil || !strings.HasPrefix(got.Message, string(c.want)+":") {
				t.Errorf("got %q, %v, want %s", got.Message, err, c.want)
			}
		})
	}
}
