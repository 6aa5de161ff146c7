package access

import (
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Limits of roles.
const (
	MaxRoles      = 1_000
	MaxGrantBytes = 16 << 10 // of one role
)

// Role is a name for rights.
type Role struct {
	Name   string
	Grants []Grant
	Limit  Limit
}

// Grant allows each of its verbs on each of its names, where verb and object fit.
//
// A name is whole, or ends in *, which stands for any rest. A key is BUCKET/KEY. An event's stream
// and source are granted apart; without names of sources, the events may have any.
type Grant struct {
	May   []core.Verb
	Names map[core.Object][]string
}

// verbsOf has the verbs that there are for each object.
var verbsOf = map[core.Object][]core.Verb{
	core.Streams:       {core.Append, core.Read, core.Respond, core.Erase},
	core.Sources:       {core.Append, core.Respond},
	core.Subscriptions: {core.Read, core.Define, core.Control, core.Consume},
	core.Keys:          {core.Read, core.Write, core.Define},
	core.Blobs:         {core.Read, core.Write},
	core.Schedules:     {core.Read, core.Define, core.Control},
	core.Workflows:     {core.Read, core.Define, core.Control, core.Start, core.Signal, core.Work},
	core.Queues:        {core.Read, core.Define, core.Control, core.Use},
	core.Links:         {core.Read, core.Define, core.Control, core.Connect},
	core.Producers:     {core.Read, core.Produce},
	core.EventTypes:    {core.Read, core.Define},
	core.URLs:          {core.Push},
	core.Secrets:       {core.Use},
	core.Cluster:       {core.Read, core.Control},
}

// objects are all kinds of objects, in the order of their names.
var objects = slices.Sorted(maps.Keys(verbsOf))

// Objects returns all kinds of objects, in the order of their names.
func Objects() []core.Object { return slices.Clone(objects) }

// Check returns an *event.Error where the role would grant something else than its author means.
func (r Role) Check() error {
	if err := event.CheckName("name of a role", r.Name); err != nil {
		return err
	}
	if _, ready := readyMade[r.Name]; ready && later[r.Name] == 0 {
		return event.Errorf(event.CodeInvalid, "role %q is ready-made and does not change", r.Name)
	}
	for i, g := range r.Grants {
		if err := g.check(); err != nil {
			return event.Errorf(event.CodeInvalid, "grant %d of role %q: %s", i+1, r.Name, event.AsError(err).Message)
		}
	}
	if size := len(encodeGrants(r.Grants)); size > MaxGrantBytes {
		return event.TooLarge("grants of a role in bytes", int64(size), MaxGrantBytes)
	}
	return r.Limit.check()
}

func (g Grant) check() error {
	used := map[core.Verb]bool{}
	for object, names := range g.Names {
		verbs, known := verbsOf[object]
		fits := false
		for _, verb := range g.May {
			if slices.Contains(verbs, verb) {
				fits, used[verb] = true, true
			}
		}
		switch {
		case !known:
			return event.Errorf(event.CodeInvalid, "there are no rights to %q, but to %s", object, join(objects))
		case !fits:
			return event.Errorf(event.CodeInvalid, "it allows nothing on %s, for which there is %s", object, join(verbs))
		case len(names) == 0:
			return event.Errorf(event.CodeInvalid, "%s has no names; * stands for all", object)
		}
		for _, name := range names {
			if err := event.CheckStream(string(object), name); err != nil {
				return err
			}
			if strings.HasSuffix(name, "**") {
				return event.Errorf(event.CodeInvalid, "%q ends in more than one *", name)
			}
			if object == core.URLs && !namesWholeHostnames(name) {
				return event.Errorf(event.CodeInvalid, "%q must have a scheme and a whole host, as https://billing.example.org/* has; * alone stands for all URLs", name)
			}
		}
	}
	if len(g.May) == 0 {
		return event.Errorf(event.CodeInvalid, "it has no verbs")
	}
	for _, verb := range g.May {
		if !used[verb] {
			return event.Errorf(event.CodeInvalid, "%q needs names of objects that one can %s", verb, verb)
		}
	}
	return nil
}

// namesWholeHostnames reports whether a pattern of URLs allows all hosts, or one. The pattern https://a.example*
// would also allow https://a.example.net, which is somebody else's host.
func namesWholeHostnames(pattern string) bool {
	prefix, open := strings.CutSuffix(pattern, "*")
	scheme, rest, found := strings.Cut(prefix, "://")
	if !found || scheme != "http" && scheme != "https" {
		return pattern == "*"
	}
	if end := strings.IndexAny(rest, "/?"); end >= 0 {
		rest, open = rest[:end], false
	}
	port := strings.LastIndex(rest, ":") > strings.LastIndex(rest, "]") && strings.Contains(rest, "[") == strings.Contains(rest, "]")
	return !strings.ContainsAny(rest, "*@") && (!open || rest == "" || port)
}

func join[T ~string](list []T) string {
	text := make([]string, len(list))
	for i, t := range list {
		text[i] = string(t)
	}
	return strings.Join(text, ", ")
}

// encodeGrants writes grants as the field of a role: repeated 1 grant, with repeated 1 verb, and
// repeated 2 object, with 1 object and repeated 2 name. They are those of edri.v1.Role.
func encodeGrants(grants []Grant) []byte {
	var b []byte
	for _, g := range grants {
		var grant []byte
		for _, verb := range g.May {
			grant = wire.AppendMessage(grant, 1, verb)
		}
		for _, object := range slices.Sorted(maps.Keys(g.Names)) {
			names := wire.AppendMessage(nil, 1, object)
			for _, name := range g.Names[object] {
				names = wire.AppendMessage(names, 2, name)
			}
			grant = wire.AppendMessage(grant, 2, names)
		}
		b = wire.AppendMessage(b, 1, grant)
	}
	return b
}

// decodeGrants is the inverse of encodeGrants. Verbs and objects may be those of a later version.
func decodeGrants(b []byte) (grants []Grant, err error) {
	f := wire.Walk(b)
	for f.Next() {
		if f.Number == limitField {
			continue // see decodeLimit
		}
		if f.Number != 1 {
			f.Unknown()
		} else if f.WantBytes() {
			grants = append(grants, decodeGrant(&f))
		}
	}
	return grants, f.Err()
}

func decodeGrant(f *wire.Fields) Grant {
	g := Grant{Names: map[core.Object][]string{}}
	f.Fail(repeated(f.Bytes, func(f *wire.Fields) { g.May = append(g.May, core.Verb(f.Bytes)) }, func(f *wire.Fields) {
		var object core.Object
		var names []string
		f.Fail(repeated(f.Bytes, func(f *wire.Fields) { object = core.Object(f.Bytes) }, func(f *wire.Fields) {
			names = append(names, string(f.Bytes))
		}))
		g.Names[object] = append(g.Names[object], names...)
	}))
	return g
}

// repeated calls take[n-1] for each field n of a message, all length-delimited.
func repeated(b []byte, take ...func(*wire.Fields)) error {
	f := wire.Walk(b)
	for f.Next() {
		if int(f.Number) > len(take) {
			f.Unknown()
		} else if f.WantBytes() {
			take[f.Number-1](&f)
		}
	}
	return f.Err()
}
