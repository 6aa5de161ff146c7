package gateway

import (
	"crypto/rand"
	"errors"
	"net/http"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/nobucket"
)

// read is something that a page shows.
type read struct {
	name     string // in the template
	kind     string // keys, key, events, run or request
	optional bool   // the page is shown without it too
	bucket   string
	at       blanks // key, beginning of keys, stream or run
	request  *eventType
	pager    *pager // of keys or events; nil: the client cannot choose a part
}

// parseReads reads the data that a page shows, such as {order: "key shop/orders/{id}"}.
func (l *loader) parseReads(r reader, of member) []read {
	var list []read
	for _, m := range r.members(of.value) {
		made := read{name: m.name}
		var text string
		if m.value.Kind == yaml.MappingNode {
			if text, made.pager = parsePager(r, m); made.pager == nil {
				continue
			}
		} else {
			text = r.text(m)
		}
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
	namePagers(list)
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

// readAll returns the data under with by its names, and the paging of the lists in it. given are the
// fields of the request.
func (x *exchange) readAll(of *route, given fields) (data map[string]any, lists map[string]paging, err error) {
	data, lists = make(map[string]any, len(of.with)+4), map[string]paging{}
	for _, r := range of.with {
		at, err := r.at.fill(given.part)
		switch {
		case err != nil:
		case r.kind == "keys":
			data[r.name], lists[r.name], err = readList(x, of, r, given, x.keysAt(r.bucket, at, of.decoder()))
		case r.kind == "events":
			data[r.name], lists[r.name], err = readList(x, of, r, given, x.eventsOf(at, r.pager != nil, of.decoder()))
		default:
			data[r.name], err = x.read(of, r, at, given)
		}
		maySkip := r.kind != "request" || x.site.defaults >= defaults.V07 // a handler that is not asked cannot refuse
		switch {
		case err == nil:
		case r.optional && (isNotFound(err) || maySkip && of.lacksCookies(r, err, given)):
			data[r.name] = of.nothing(r)
		case event.CodeOf(err) == event.CodeNotFound || nobucket.Is(err):
			return nil, nil, event.Errorf(event.CodeNotFound, "there is no such %s", r.name) // clients do not know the bucket
		default:
			return nil, nil, err
		}
	}
	return data, lists, nil
}

// isNotFound reports whether a key or run is missing, or a handler has responded with 404.
func isNotFound(err error) bool {
	return nobucket.Is(err) || problemOf(err).Status == http.StatusNotFound
}

// lacksCookies reports whether a read has failed only because the client has not sent cookies that from names. No
// other source counts: a missing user, or a proxy's header, may be the only reason why the client cannot see the page.
func (rt *route) lacksCookies(r read, err error, given fields) bool {
	isUnsent := func(name string) bool {
		return given.text(name) == "" && slices.ContainsFunc(rt.from, func(s source) bool { return s.field == name && s.kind == "cookie" })
	}
	wrong, ok := errors.AsType[invalid](err)
	for _, f := range wrong {
		ok = ok && isUnsent(fieldAt(f.Pointer))
	}
	for _, name := range r.at.names { // err names only the first that is wrong
		ok = ok && (isUnsent(name) || reasonNoPart(given.text(name)) == "")
	}
	return ok
}

// nothing returns the value of an optional read that has found nothing.
func (rt *route) nothing(r read) any {
	switch {
	case r.kind == "keys":
		return []Entry{}
	case r.kind == "events":
		return []Happened{}
	case rt.page == nil:
		return nil
	}
	return map[string]any{} // {{if .order}} is false, and {{.order.total}} shows nothing
}

// read returns a key, a run or the response to a request.
func (x *exchange) read(of *route, r read, at string, given fields) (v any, err error) {
	switch decode := of.decoder(); r.kind {
	case "key":
		var entry client.KeyEntry
		entry, err = x.client.Bucket(r.bucket).Get(x.context(), at, client.KeyReadOptions{})
		v = decode(entry.ContentType, entry.Value)
	case "run":
		var run client.Run
		run, err = x.client.Run(x.context(), client.RunID{ID: at}, client.Linearizable)
		v = ShownRun{run, decode(contentJSON, run.Result)}
	case "request":
		var answer event.Recorded
		answer, err = x.ask(r.request, given, of.ownNames())
		if err == nil {
			err = x.failureOf(r, answer)
		}
		v = decode(answer.DataContentType, answer.Data)
	}
	return v, err
}

// failureOf returns a response under with as a problem, if its status is an error. Before the defaults of 0.7, a page
// ignores the status, except for the 404 of an optional request.
func (x *exchange) failureOf(r read, answer event.Recorded) error {
	reply, err := replyOf(&answer)
	switch {
	case r.optional && reply.status == http.StatusNotFound:
	case x.site.defaults < defaults.V07:
		return nil
	case reply.status < http.StatusBadRequest:
		return err
	}
	return problemWith(reply.status, answer)
}

// ShownRun is a run of a workflow as a page shows it.
type ShownRun struct {
	client.Run
	Result any
}

// ask makes a request that has no effect, with those of the page's fields that its type has.
func (x *exchange) ask(t *eventType, given fields, own []string) (event.Recorded, error) {
	known := fields{}
	for name, f := range given {
		if t.takes(name) {
			known[name] = f
		}
	}
	data, err := known.dataOf(t, own, nil, true)
	if err != nil {
		return event.Recorded{}, err
	}
	return x.call(x.context(), t, "", x.event(rand.Text(), t, data))
}
