package delivery_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// A consumer with nothing but JSON over HTTP/1.1 calls a follower. The leader dies while it has a delivery.
func TestFetchedEventsTakeEffectOnceAndInOrderWhenTheLeaderDies(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Minute)
	first := harness.Leader(t, c)
	follower := c.Followers(first)[0]
	call := func(procedure, format string, args ...any) string {
		t.Helper()
		for {
			status, answer := harness.Post(t, follower, procedure, fmt.Sprintf(format, args...))
			if status < http.StatusInternalServerError {
				return answer
			}
			select {
			case <-ctx.Done():
				t.Fatalf("%s: %s", procedure, answer)
			case <-time.After(20 * time.Millisecond):
			}
		}
	}
	const appends = `{"append":{"stream":%q,"event":{"specVersion":"1.0","id":%q,"source":"/s","type":%q}}}`
	call("Subscriptions/Create", `{"name":"s","config":{"stream":"in","orderingKey":"stream"},"start":{"first":true}}`)
	want := []string{"a", "b", "c", "d"}
	for _, typ := range want {
		call("Events/Commit", `{"ops":[`+appends+`]}`, "in", typ, typ)
	}
	for fetches := 0; !strings.Contains(call("Subscriptions/Wait", `{"name":"s","wait":-1}`), "handled"); fetches++ {
		harness.Must(t, ctx.Err())
		var fetched struct {
			Deliveries []struct {
				Token string
				Event struct {
					Position string
					Event    struct{ Type string }
				}
			}
		}
		harness.Must(t, json.Unmarshal([]byte(call("Subscriptions/Fetch", `{"subscription":"s","limit":10}`)), &fetched))
		if fetches == 1 {
			harness.Must(t, first.Kill())
		}
		for _, d := range fetched.Deliveries {
			held := fmt.Sprintf(`"position":%q,"token":%q`, d.Event.Position, d.Token)
			if got := call("Subscriptions/Extend", `{"subscription":"s","held":[{%s}]}`, held); !strings.Contains(got, "30000000000") {
				t.Errorf("extend: %s", got)
			}
			for repeat := range 2 { // with other ids, so that only the settlement keeps the second out
				call("Events/Commit", `{"ops":[{"settle":{"subscription":"s",%s}},`+appends+`]}`, held, "out", fmt.Sprint(d.Token, repeat), d.Event.Event.Type)
			}
		}
	}
	var got []string
	for e, err := range harness.Connect(t, follower.URL()).Read(ctx, client.Query{Stream: "out"}) {
		harness.Must(t, err)
		got = append(got, e.Type)
	}
	if !slices.Equal(got, want) {
		t.Errorf("effects %q, want %q", got, want)
	}

	// Nobody fetches now, and yet the call finds its responder.
	const request = `{"stream":"in","timeout":1e6,"event":{"specVersion":"1.0","id":"q","source":"/s","type":"q"}}`
	if got := call("Requests/Call", request); !strings.Contains(got, "EXPIRED") {
		t.Errorf("a call between two fetches: %s", got)
	}
}
