package owners

import (
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/workflows/engine"
)

const (
	// maxNames limits the further streams of a scope, and its further keys. maxRuns limits the runs that its filter
	// selects. The row of an erasure stores all of them.
	maxNames = 1000
	maxRuns  = 10_000

	scheduleStreamPrefix = "schedule/"
)

// The streams with ownPrefixes have only edri's own events. Those with sharedPrefixes are named after other objects.
var (
	ownPrefixes    = []string{"edri/", event.KeyStreamPrefix, event.RunStreamPrefix}
	sharedPrefixes = []string{"dead/", runoutput.StreamPrefix, scheduleStreamPrefix}
)

// Scope says which data belongs to an owner.
type Scope struct {
	Owner string `json:"owner"`
	// These fields name further data. A key is BUCKET/KEY. Origins are results of engine.OriginOf.
	Streams []string `json:"streams,omitempty"`
	Keys    []string `json:"keys,omitempty"`
	Origins []uint64 `json:"origins,omitempty"`
}

// CheckOwner returns an *event.Error if a name cannot be an owner, or if the cluster cannot erase owners yet.
func CheckOwner(v *core.View, owner string) error {
	if v.Feature < feature.Owners {
		return event.Errorf(event.CodeInvalid, "owners need feature level %d, and the cluster is at level %d; finish the upgrade of all nodes first",
			feature.Owners, v.Feature)
	}
	if err := event.CheckStream("owner", owner); err != nil {
		return err
	}
	if segments := strings.Split(owner, "/"); len(segments) < 2 || slices.Contains(segments, "") {
		return event.Errorf(event.CodeInvalid, "owner %q: needs at least two segments, and no empty one, as in customer/c-3", owner)
	}
	if strings.HasSuffix(owner, "*") {
		return event.Errorf(event.CodeInvalid, "owner %q: is one name, not a pattern; it covers all names below it without a *", owner)
	}
	if prefix := prefixOf(owner, slices.Concat(ownPrefixes, sharedPrefixes)); prefix != "" {
		return event.Errorf(event.CodeInvalid, "owner %q: edri uses the prefix %q itself", owner, prefix)
	}
	return nil
}

// Check returns an *event.Error if the further names of the scope are invalid, or too many.
func (s *Scope) Check() error {
	if n := max(len(s.Streams), len(s.Keys)); n > maxNames {
		return event.TooLarge("further streams or keys of an owner", int64(n), maxNames)
	}
	if len(s.Origins) > maxRuns {
		return event.Errorf(event.CodeTooLarge, "the filter selects more than %d runs; erase them in parts, with narrower filters", maxRuns)
	}
	for _, stream := range s.Streams {
		if err := event.CheckStream("stream", stream); err != nil {
			return err
		}
		if prefix := prefixOf(stream, ownPrefixes); prefix != "" {
			return event.Errorf(event.CodeInvalid, "stream %q: streams that begin with %q are edri's own; name the keys or the runs instead", stream, prefix)
		}
	}
	for _, name := range s.Keys {
		bucket, key, _ := strings.Cut(name, "/")
		if bucket == "" || key == "" {
			return event.Errorf(event.CodeInvalid, "key %q: is not BUCKET/KEY, as in default/cart-7", name)
		}
		if len(name) > maxKeyNameBytes {
			return event.TooLarge("name of a key in bytes", int64(len(name)), maxKeyNameBytes)
		}
	}
	return nil
}

// maxKeyNameBytes is more than any bucket's name and key need together.
const maxKeyNameBytes = 2048

// AddRuns adds the runs that match a filter now. The filter is not stored: it may quote personal data, and a run may
// stop matching it when it is canceled.
func (s *Scope) AddRuns(v *core.View, now time.Time, filter string) error {
	if strings.TrimSpace(filter) == "" {
		return nil // to a list, an empty filter means all runs
	}
	for cursor := ""; len(s.Origins) <= maxRuns; {
		page, next, err := engine.List(v, now, filter, 1000, cursor)
		if err != nil {
			return err
		}
		for _, r := range page {
			s.Origins = append(s.Origins, engine.OriginOf(r.Run, r.Lineage))
		}
		s.Origins = sortedSet(s.Origins)
		if next == "" {
			break
		}
		cursor = next
	}
	return nil
}

// join adds the further names of another scope.
func (s *Scope) join(other Scope) {
	s.Streams = sortedSet(slices.Concat(s.Streams, other.Streams))
	s.Keys = sortedSet(slices.Concat(s.Keys, other.Keys))
	s.Origins = sortedSet(slices.Concat(s.Origins, other.Origins))
}

// Rights returns what a caller needs whatever the owner has. Found.Rights has the rest.
func (s *Scope) Rights() (rights []core.Right) {
	for _, name := range append([]string{s.Owner, s.Owner + "/*"}, s.Streams...) {
		rights = append(rights, core.Right{Verb: core.Erase, Object: core.Streams, Name: name})
	}
	for _, name := range s.Keys {
		rights = append(rights, core.Right{Verb: core.Write, Object: core.Keys, Name: name})
	}
	return rights
}

// owns reports whether a name is the owner, or lies below it.
func (s *Scope) owns(name string) bool {
	rest, found := strings.CutPrefix(name, s.Owner)
	return found && (rest == "" || rest[0] == '/')
}

func (s *Scope) ownsStream(name string) bool { return s.owns(name) || slices.Contains(s.Streams, name) }

func prefixOf(name string, prefixes []string) string {
	for _, prefix := range prefixes {
		if strings.HasPrefix(name, prefix) {
			return prefix
		}
	}
	return ""
}

func sortedSet[T string | uint64](list []T) []T {
	slices.Sort(list)
	return slices.Compact(list)
}
