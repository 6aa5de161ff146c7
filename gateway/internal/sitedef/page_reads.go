package sitedef

import (
	"errors"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/gateway/internal/eventdata"
)

// Read is something that a page shows.
type Read struct {
	Name     string // in the template
	Kind     string // keys, key, events, run or request
	Optional bool   // the page is shown without it too
	Bucket   string
	At       Placeholders // key, beginning of keys, stream or run
	Request  *eventdata.Type
	Pager    *Pager // of keys or events; nil: the client cannot choose a part
}

// parseReads reads the data that a page shows, such as {order: "key shop/orders/{id}"}.
func (l *loader) parseReads(r reader, of member) []Read {
	var list []Read
	for _, m := range r.members(of.value) {
		made := Read{Name: m.name}
		var text string
		if m.value.Kind == yaml.MappingNode {
			if text, made.Pager = parsePager(r, m); made.Pager == nil {
				continue
			}
		} else {
			text = r.text(m)
		}
		if rest, ok := strings.CutPrefix(text, "optional "); ok {
			made.Optional, text = true, rest
		}
		if first := m.name[:min(1, len(m.name))]; strings.ToLower(first) != first || !placeholder.MatchString("{"+m.name+"}") {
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
func (l *loader) parseChanges(r reader, of member) []Read {
	var list []Read
	for _, text := range r.texts(of) {
		var made Read
		if !l.parseRead(r, of.line, "changes", text, &made, "keys BUCKET/PREFIX, key BUCKET/KEY, events STREAM or run ID") {
			continue
		}
		if made.Kind == "request" {
			r.fault(of.line, "changes: a request is not allowed here; list the keys, streams or runs that it depends on")
		}
		list = append(list, made)
	}
	return list
}

// parseRead reads a kind and a place, such as key shop/orders/{id}. forms are those that are allowed.
func (l *loader) parseRead(r reader, line int, name, text string, made *Read, forms string) bool {
	words := strings.Fields(text)
	if len(words) != 2 || !slices.Contains([]string{"keys", "key", "events", "run", "request"}, words[0]) {
		r.fault(line, "%s must be %s", name, forms)
		return false
	}
	made.Kind, text = words[0], words[1]
	switch made.Kind {
	case "request":
		made.Request = l.question(r, line, text)
	case "key", "keys":
		var found bool
		if made.Bucket, text, found = strings.Cut(text, "/"); !found || strings.Contains(made.Bucket, "{") {
			r.fault(line, "%s must name a bucket, a slash, and a key or prefix", name)
		}
	}
	made.At = r.parsePlaceholders(member{name: name, line: line}, text)
	return true
}

// LacksCookies reports whether a read has failed only because the client has not sent cookies that from names. No
// other source counts: a missing user, or a proxy's header, may be the only reason why the client cannot see the page.
func (rt *Route) LacksCookies(r Read, err error, given eventdata.Fields) bool {
	isUnsent := func(name string) bool {
		return given.Text(name) == "" && slices.ContainsFunc(rt.From, func(s Source) bool { return s.field == name && s.Kind == "cookie" })
	}
	wrong, ok := errors.AsType[eventdata.Invalid](err)
	for _, f := range wrong {
		ok = ok && isUnsent(eventdata.FieldAt(f.Pointer))
	}
	for _, name := range r.At.names { // err names only the first that is wrong
		ok = ok && (isUnsent(name) || eventdata.WhyUnsafeInName(given.Text(name)) == "")
	}
	return ok
}
