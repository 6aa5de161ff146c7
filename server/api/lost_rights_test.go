package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// mayRead lets a principal read streams, or with the prefix "keys " keys.
func (g *granted) mayRead(principal string, patterns ...string) {
	var rights []core.Right
	for _, pattern := range patterns {
		right := core.Right{Verb: core.Read, Object: core.Streams, Name: pattern}
		if keys, ok := strings.CutPrefix(pattern, "keys "); ok {
			right.Object, right.Name = core.Keys, keys
		}
		rights = append(rights, right)
	}
	g.set(principal, rights...)
}

// outcome returns the stream of a reader's next event, or the code of its error.
func outcome(r *client.Reader) string {
	if r.Next() {
		return r.Event().Stream
	}
	return string(event.CodeOf(r.Err()))
}

func TestAReadOfOnlyHiddenStreamsIsDenied(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	f.appendTo("a/1", "a/1")
	rights.mayRead("ann", "b/*", "keys cart/1")
	ann := f.as("ann")
	for _, q := range []client.Query{
		{Stream: "a/1"}, {Stream: "a/absent"}, {StreamPrefix: "a/"}, {StreamPrefix: "kv/"}, {StreamPrefix: "edri/"},
	} {
		if got := outcome(ann.OpenRead(testContext(t), q)); got != "denied" {
			t.Fatalf("read of %s%s: %q", q.Stream, q.StreamPrefix, got)
		}
		if got := outcome(ann.OpenTail(testContext(t), q)); got != "denied" {
			t.Errorf("tail of %s%s: %q", q.Stream, q.StreamPrefix, got)
		}
	}
	if response, body := f.do(http.MethodGet, "/v1/events?stream=a/1", map[string]string{"Authorization": "Bearer ann"}, ""); response.StatusCode != 403 {
		t.Errorf("over HTTP: %d %s", response.StatusCode, body)
	}
}

func TestAFollowerIsDeniedIfItWouldSkipEvents(t *testing.T) {
	t.Parallel()
	byType := client.Query{Type: "test.event"}
	for name, c := range map[string]struct {
		query         client.Query
		before, after []string
		want          string
	}{
		"a prefix":          {client.Query{StreamPrefix: "a/"}, []string{"a/*"}, []string{"b/*"}, "denied"},
		"part of a prefix":  {client.Query{StreamPrefix: "a/"}, []string{"*"}, []string{"a/3"}, "denied"},
		"a type":            {byType, []string{"a/*", "b/*"}, []string{"b/*"}, "denied"},
		"all events":        {client.Query{}, []string{"a/*", "keys cart/*"}, []string{"a/*"}, "denied"},
		"other streams":     {client.Query{StreamPrefix: "a/"}, []string{"*"}, []string{"a/*"}, "a/2"},
		"keys, with a type": {byType, []string{"a/*", "keys cart/*"}, []string{"a/*"}, "a/2"},
		"wider rights":      {byType, []string{"a/*"}, []string{"*"}, "a/2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, rights := guarded(t)
			f.appendTo("a/1", "a/1")
			rights.mayRead("ann", c.before...)
			ann, q := f.as("ann"), c.query
			running := ann.OpenTail(testContext(t), q)
			defer running.Close()
			if got := outcome(running); got != "a/1" {
				t.Fatalf("the first event: %q", got)
			}
			q.Cursor = running.Cursor()
			resume := func() string {
				r := ann.OpenTail(testContext(t), q)
				defer r.Close()
				return outcome(r)
			}

			rights.mayRead("ann", c.after...)
			for _, stream := range []string{"a/2", "a/3", "b/1"} {
				f.appendTo(stream, stream)
			}
			if got := outcome(running); got != c.want {
				t.Errorf("the running tail: got %q, want %q", got, c.want)
			}
			if got := resume(); got != c.want {
				t.Errorf("with the cursor: got %q, want %q", got, c.want)
			}
			rights.mayRead("ann", c.before...)
			if got := resume(); got != "a/2" {
				t.Errorf("with the first rights again: %q", got)
			}
		})
	}
}

func TestAFollowerReliesOnRightsThatItGainsAndCanDoWithoutThem(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	rights.mayRead("ann", "a/*")
	ann := f.as("ann")
	running := ann.OpenTail(testContext(t), client.Query{})
	defer running.Close()
	for _, stream := range []string{"a/1", "b/1"} {
		f.appendTo(stream, stream)
		if got := outcome(running); got != stream {
			t.Fatalf("got %q, want %q", got, stream)
		}
		rights.mayRead("ann", "a/*", "b/*")
	}
	rights.mayRead("ann", "a/*")
	f.appendTo("b/2", "b/2")
	f.appendTo("a/2", "a/2")
	resumed := ann.OpenRead(testContext(t), client.Query{Cursor: running.Cursor()})
	if got := outcome(resumed); got != "denied" {
		t.Fatalf("with the cursor: %q", got)
	}
	_, offered, _ := strings.Cut(resumed.Err().Error(), "use the cursor ")
	if got := outcome(ann.OpenRead(testContext(t), client.Query{Cursor: offered})); got != "a/2" {
		t.Errorf("with the cursor of %q: %q", resumed.Err(), got)
	}
	if got := outcome(ann.OpenRead(testContext(t), client.Query{Cursor: offered + ".~eA"})); got != "invalid" {
		t.Errorf("with a damaged cursor: %q", got)
	}
}
