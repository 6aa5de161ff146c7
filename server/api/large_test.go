package api

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/cloudevents"
)

// Some clients, such as Python's urllib, send the whole body before they read the answer.
func TestClientThatSendsALargeBodyFirstGetsTooLarge(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	f := serve(t, Config{})
	body := make([]byte, 24<<20) // the limit, and more than the buffers of a connection
	for name, tc := range map[string]struct {
		path   string
		length int64
	}{
		"route":               {"/v1/events", int64(len(body))},
		"route in chunks":     {"/v1/events", -1},
		"procedure":           {rpcnames.EventsCommitProcedure, int64(len(body))},
		"procedure in chunks": {rpcnames.EventsCommitProcedure, -1},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := http.NewRequest("POST", f.url+tc.path, bytes.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			r.ContentLength = tc.length
			if r.Header.Set("Content-Type", "application/json"); tc.path == "/v1/events" {
				r.Header.Set("Content-Type", cloudevents.MediaBatch)
			}
			conn, err := net.Dial("tcp", r.Host)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
			if err := r.Write(conn); err != nil {
				t.Fatalf("send the request: %v", err)
			}
			answer, err := http.ReadResponse(bufio.NewReader(conn), r)
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(answer.Body)
			if got := answer.Header.Get(apierror.CodeHeader); err != nil || got != string(event.CodeTooLarge) {
				t.Errorf("got code %q, %s, %v; want too_large", got, text, err)
			}
		})
	}
}
