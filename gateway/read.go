package gateway

import (
	"crypto/rand"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// maxList is how many keys or events a page gets of each of its lists.
const maxList = 1000

// read is something that a page shows.
type read struct {
	name     string // in the template
	kind     string // keys, key, events, run or request
	optional bool   // the page is shown without it too
	bucket   string
	at       blanks // key, beginning of keys, stream or run
	request  *eventType
}

// parseReads reads the data that a page shows, such as {order: "key shop/orders/{id}"}.
func (l *loader) parseReads(r reader, of member) []read {
	var list []read
	for _, m := range r.members(of.value) {
		made := read{name: m.name}
		text := r.text(m)
		if rest, ok := strings.CutPrefix(text, "optional "); ok {
			made.optional, text = true, rest
		}
		if first := m.name[:min(1, len(m.name))]; strings.ToLower(first) != first || !blank.MatchString("{"+m.name+"}") {
			r.fault(m.line, "with: %s must be letters, digits and _, and begin with a lowercase letter", m.name)
		}
		if l.parseRead(r, m.line, "with: "+m.name, text, &made, "keys BUCKET/PREFIX, key BUCKET/KEY, events STREAM, run ID or request TYPE; the word optional may come first") {
			list = append(list, made)
		}
	}
	return list
}

// parseChanges reads the data on which a page's requests depend, such as [keys shop/prices/].
func (l *loader) parseChanges(r reader, of member) []read {
	var list []read
	for _, text := range r.texts(of) {
		var made read
		if !l.parseRead(r, of.line, "changes", text, &made, "keys BUCKET/PREFIX, key BUCKET/KEY, events STREAM or run ID") {
			continue
		}
		if made.kind == "request" {
			r.fault(of.line, "changes: a request is not allowed here; list the keys, streams or runs that it depends on")
		}
		list = append(list, made)
	}
	return list
}

// parseRead reads a kind and a place, such as key shop/orders/{id}. forms are those that are allowed.
func (l *loader) parseRead(r reader, line int, name, text string, made *read, forms string) bool {
	words := strings.Fields(text)
	if len(words) != 2 || !slices.Contains([]string{"keys", "key", "events", "run", "request"}, words[0]) {
		r.fault(line, "%s must be %s", name, forms)
		return false
	}
	made.kind, text = words[0], words[1]
	switch made.kind {
	case "request":
		made.request = l.question(r, line, text)
	case "key", "keys":
		var found bool
		if made.bucket, text, found = strings.Cut(text, "/"); !found || strings.Contains(made.bucket, "{") {
			r.fault(line, "%s must name a bucket, a slash, and a key or prefix", name)
		}
	}
	made.at = r.parseBlanks(member{name: name, line: line}, text)
	return true
}

// read returns something that a page shows. given are the fields of the request.
func (x *exchange) read(of *route, r read, given fields) (any, error) {
	at, err := r.at.fill(given.part)
	if err != nil {
		return nil, err
	}
	var v any
	switch c := x.client; r.kind {
	case "key":
		var entry client.KeyEntry
		entry, err = c.Bucket(r.bucket).Get(x.context(), at, client.KeyReadOptions{})
		v = valueOf(entry.ContentType, entry.Value)
	case "keys":
		v, err = x.readKeys(r.bucket, at)
	case "events":
		v, err = x.readEvents(at)
	case "run":
		v, err = x.readRun(at)
	case "request":
		v, err = x.ask(r.request, given, of.ownNames())
	}
	switch {
	case event.CodeOf(err) != event.CodeNotFound:
		return v, err
	case r.optional:
		return map[string]any{}, nil // {{if .order}} is false, and {{.order.total}} shows nothing
	}
	return nil, event.Errorf(event.CodeNotFound, "there is no such %s", r.name) // clients do not know the bucket
}

// Entry is a key as a page shows it.
type Entry struct {
	Key   string // without the prefix that site.yaml names
	Value any
}

// readKeys returns the first keys that begin with a prefix: none if there is no such bucket yet.
func (x *exchange) readKeys(bucket, prefix string) ([]Entry, error) {
	page, err := x.client.Bucket(bucket).Page(x.context(), prefix, "", maxList, client.KeyReadOptions{})
	if err != nil && event.CodeOf(err) != event.CodeNotFound {
		return nil, err
	}
	list := make([]Entry, len(page.Keys))
	for i, k := range page.Keys {
		list[i] = Entry{strings.TrimPrefix(k.Key, prefix), valueOf(k.ContentType, k.Value)}
	}
	return list, nil
}

// Happened is an event as a page shows it.
type Happened struct {
	event.Recorded
	Data any
}

// readEvents returns the last events of a stream, the oldest first.
func (x *exchange) readEvents(stream string) ([]Happened, error) {
	var list []Happened
	q := client.Query{Stream: stream, Reverse: true, Limit: maxList, Consistency: client.Linearizable}
	for e, err := range x.client.Read(x.context(), q) {
		if err != nil {
			return nil, err
		}
		list = append(list, Happened{e, valueOf(e.DataContentType, e.Event.Data)})
	}
	slices.Reverse(list)
	return list, nil
}

// ShownRun is a run of a workflow as a page shows it.
type ShownRun struct {
	client.Run
	Result any
}

func (x *exchange) readRun(id string) (ShownRun, error) {
	run, err := x.client.Run(x.context(), client.RunID{ID: id}, client.Linearizable)
	return ShownRun{run, valueOf(contentJSON, run.Result)}, err
}

// ask makes a request that has no effect, with those of the page's fields that its type has.
func (x *exchange) ask(t *eventType, given fields, own []string) (any, error) {
	known := fields{}
	for name, f := range given {
		if t.takes(name) {
			known[name] = f
		}
	}
	data, err := known.dataOf(t, own, nil, true)
	if err != nil {
		return nil, err
	}
	answer, err := x.call(x.context(), t, "", x.event(rand.Text(), t, data))
	return valueOf(answer.DataContentType, answer.Data), err
}
