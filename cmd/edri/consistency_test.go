package main

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

func TestACommandAsksForEarlierWritesUnlessItMayBeStale(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]bool{"": true, "--consistency stale": false} {
		ctx, cancel := context.WithCancel(t.Context())
		asked := make(chan edriv1.Consistency, 1)
		read := func(ctx context.Context, r *connect.Request[edriv1.ReadRequest], _ *connect.ServerStream[edriv1.ReadResponse]) error {
			asked <- r.Msg.Consistency
			cancel()
			return nil
		}
		node := httptest.NewUnstartedServer(connect.NewServerStreamHandler(rpcnames.EventsReadProcedure, read))
		node.Config.Protocols = new(http.Protocols)
		node.Config.Protocols.SetUnencryptedHTTP2(true)
		node.Start()
		run(ctx, strings.Fields("events query --server "+node.URL+" "+flags), func(string) (string, bool) { return "", false }, nil, io.Discard, t.Output())
		node.Close()
		if len(asked) == 0 || (<-asked == edriv1.Consistency_CONSISTENCY_LINEARIZABLE) != want {
			t.Errorf("with the flags %q, want a read whose linearizability is %v", flags, want)
		}
	}
}
