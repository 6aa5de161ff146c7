package sdk_test

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/managers"
)

// appendTexts appends an event of a type for each text of JSON.
func appendTexts(t *testing.T, c *client.Client, stream, typ string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		e := event.Event{ID: rand.Text(), Source: "/test", Type: typ, DataContentType: "application/json", Data: []byte(text)}
		_, err := c.Append(t.Context(), stream, event.ExpectAny, e)
		harness.Must(t, err)
	}
}

// batchText is so long that a node sends a cursor after each event with it.
var batchText = `"` + strings.Repeat("x", 300<<10) + `"`

// countFrom returns the lines from one number to another.
func countFrom(first, last int) (lines string) {
	for n := min(first, last); n <= max(first, last); n++ {
		if first < last {
			lines += fmt.Sprintln(n)
		} else {
			lines = fmt.Sprintln(n) + lines
		}
	}
	return lines
}

var warningLine = regexp.MustCompile(`(?m)^warning: .*\n`)

func (s sdkScene) copiesOddValues(t *testing.T) {
	values := []string{
		`{"id":9007199254740993,"low":-9223372036854775808,"text":"9007199254740993 \" 9007199254740993"}`,
		`[0.1,0.2345678901234568,0.10000000000000001,3.141592653589793238462643383279,1e400,-1E-400,1e99999999999999999999]`,
		`1000000000000000000000`,
		strings.Repeat("7", 5000),
		`{"__proto__":{"a":12345678901234567891},"cursor":"x","toJSON":1}`,
		strings.Repeat("[", 500) + `12345678901234567891` + strings.Repeat("]", 500),
		`["` + strings.Repeat(`\n`, 400_000) + `",12345678901234567891]`,
		strings.Repeat("[", 100_000),
		"\xff",
		`1`,
	}
	appendTexts(t, s.client, "odd", "odd", values[:len(values)-1]...)
	appendTexts(t, s.client, "odd", "last", values[len(values)-1])
	if out := s.call(t, "copy", "odd"); out != "" {
		t.Errorf("the program printed %.2000s", out)
	}
	for _, stream := range []string{"odd/read", "odd/consumed"} {
		var got []string
		for r, err := range s.client.Read(t.Context(), client.Query{Stream: stream}) {
			harness.Must(t, err)
			got = append(got, string(r.Data))
		}
		if !slices.Equal(got, values) {
			t.Errorf("%s: got %.200q\nwant %.200q", stream, got, values)
		}
	}
}

// A proxy ends each answer cleanly after its first cursor.
func (s sdkScene) resumesCutReads(t *testing.T) {
	const events, stream = 4, "cut"
	appendTexts(t, s.client, stream, "t", slices.Repeat([]string{batchText}, events)...)
	var cuts atomic.Int32
	target, err := url.Parse(s.node.URL())
	harness.Must(t, err)
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ModifyResponse: func(r *http.Response) error {
			if r.Request.FormValue("cursors") == "" {
				return nil
			}
			defer r.Body.Close()
			lines := bufio.NewReader(r.Body)
			text, err := lines.ReadString('\n')
			if !strings.HasPrefix(text, `{"cursor"`) {
				cursor, _ := lines.ReadString('\n')
				text += cursor
			}
			r.Body, r.Trailer = io.NopCloser(strings.NewReader(text)), nil
			cuts.Add(1)
			return err
		},
	})
	defer proxy.Close()
	d := s.with("EDRI_URL=" + proxy.URL)
	if got := d.call(t, "read", stream) + d.call(t, "read", stream, "reverse"); got != countFrom(1, events)+countFrom(events, 1) {
		t.Errorf("got the revisions %q", got)
	}
	if got := d.call(t, "read", "empty"); got != "" || cuts.Load() < 2*events {
		t.Errorf("got %q from an empty stream; %d answers were cut", got, cuts.Load())
	}
}

// The program's role may define its subscription, but has no right to read it.
func (s sdkScene) keepsSettings(t *testing.T) {
	role := filepath.Join(t.TempDir(), "roles.yaml")
	harness.Must(t, os.WriteFile(role, []byte(`roles:
  billing:
    - {may: [define, consume], subscriptions: [billing]}
    - {may: [read, append], streams: ["*"]}
`), 0o600))
	admin := "unix:" + filepath.Join(s.node.DataDir, "admin.sock")
	operate := func(args ...string) string {
		out := harness.Edri(t, admin, nil, args...)
		if out.Code != 0 {
			t.Fatalf("edri %q: %s", args, out.Stderr)
		}
		return out.Stdout
	}
	operator, err := client.New(client.Config{Servers: []string{admin}})
	harness.Must(t, err)
	defer operator.Close()
	token := filepath.Join(t.TempDir(), "token")
	harness.Must(t, os.WriteFile(token, []byte(operate("tokens", "create", "billing")), 0o600))
	operate("roles", "apply", role)
	operate("roles", "bind", "token/billing", "billing")
	operate("roles", "unbind", "anonymous", "admin")
	defer operate("roles", "bind", "anonymous", "admin")

	d := s.with("EDRI_TOKEN_FILE=" + token)
	d.call(t, "subscribe", "billing", "3", "order.placed")
	if out := harness.Edri(t, s.node.URL(), nil, "subscriptions", "show", "billing", "--token-file", token); !strings.Contains(out.Stderr, "denied") {
		t.Errorf("the role sees the backlog: %+v", out)
	}

	typed := func(name string) event.Filter { return event.Filter{Exact: map[string]string{"type": name}} }
	fromShop := event.Filter{Exact: map[string]string{"source": "/shop"}}
	chosen, err := event.Subscription{
		Name: "billing", Filter: event.Filter{Exact: map[string]string{"type": "a", "source": "/shop"}}, OrderingKey: "stream", MaxDeliver: 3,
		Stream: "orders", MaxInFlight: 7, MaxPending: 70, OnDead: event.OnDeadHold, Priority: -5, DeadLetterStream: "dead/bills",
		MaxHoldAge: time.Hour, MaxHoldBytes: 1 << 30, Description: "bills", Version: 2, OnLoss: event.OnLossAlarm,
	}.Normalised()
	harness.Must(t, err)
	before, err := operator.EnsureSubscription(t.Context(), chosen, managers.Start{})
	harness.Must(t, err)
	for i, step := range []struct {
		args   []string
		change func()
	}{
		{[]string{"3", "a"}, func() {}},
		{[]string{"4", "a"}, func() { chosen.MaxDeliver = 4 }},
		{[]string{"4", "a", "b"}, func() {
			chosen.Filter = event.Filter{All: []event.Filter{fromShop, {Any: []event.Filter{typed("a"), typed("b")}}}}
		}},
		{[]string{"4"}, func() { chosen.Filter = fromShop }},
	} {
		out := d.call(t, append([]string{"subscribe", "billing"}, step.args...)...)
		got, err := operator.Subscription(t.Context(), "billing", client.Linearizable)
		harness.Must(t, err)
		step.change()
		// The program names neither the stream nor the source that the operator has chosen.
		warned := strings.Contains(out, "keeps its stored stream orders") && strings.Contains(out, "keeps its stored filter")
		if !warned || strings.Count(out, "warning:") != 2 || !reflect.DeepEqual(got.Subscription, chosen) {
			t.Errorf("subscribe %q printed %q\ngot  %+v\nwant %+v", step.args, out, got.Subscription, chosen)
		}
		if wrote := got.Actor != before.Actor; wrote != (i > 0) {
			t.Errorf("subscribe %q: the last change is by %q", step.args, got.Actor)
		}
	}
}

func (s sdkScene) worksBehindNginx(t *testing.T) {
	d := s.with("EDRI_URL=" + nginx.Proxy(t, s.node.URL()))
	appendTexts(t, s.client, "live", "odd", "1")
	following := d.begin(t, "follow", "live")
	got := following.line()
	appendTexts(t, s.client, "live", "last", "2")
	if got += following.rest(); got != countFrom(1, 2) {
		t.Errorf("follow: got %q", got)
	}
	d.call(t, "copy", "live")
	if got := d.call(t, "read", "live/consumed"); got != countFrom(1, 2) {
		t.Errorf("consume: got %q", got)
	}

	const events = 80 // more than the sockets on the way hold
	appendTexts(t, s.client, "long", "t", slices.Repeat([]string{batchText}, events)...)
	reading := d.begin(t, "read", "long", "pause")
	got = reading.line()
	harness.Must(t, s.node.Kill())
	harness.Must(t, s.node.Start())
	if got += warningLine.ReplaceAllString(reading.rest(), ""); got != countFrom(1, events) {
		t.Errorf("a read across a restart: got %q", got)
	}
}
