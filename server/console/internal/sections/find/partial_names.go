package find

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/search"
	"github.com/edri-io/edri/server/console/internal/sections/runs"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// No index has parts of names or the ids of events, so their search is bounded.
const (
	partsTimeout   = 3 * time.Second
	matchesOfKind  = 10
	namesSearched  = 5000 // of each kind
	keysSearched   = 200  // of each bucket
	eventsSearched = 100_000
)

type findPage struct {
	Matches    []match
	Unfinished []match // the lists that may have more matches
}

// partSearch looks for a part of a name among the things of one kind.
type partSearch struct {
	*ui.Visit
	text  string
	found []match
	cut   bool // more things may match
}

// partKind is a kind of things with names. list is the page at which the reader can search on.
type partKind struct {
	name   string
	object core.Object
	list   string
	search func(*partSearch) error
}

func partKinds(text string) []partKind {
	return []partKind{
		{"event", core.Streams, show.Link("events", "event_id", text), (*partSearch).events},
		{"workflow", core.Workflows, show.Link("workflows"), (*partSearch).workflows},
		{"run", core.Workflows, show.Link("runs", "filter", idContains(text)), (*partSearch).runs},
		{"subscription", core.Subscriptions, show.Link("subscriptions"), (*partSearch).subscriptions},
		{"queue", core.Queues, show.Link("queues"), (*partSearch).queues},
		{"schedule", core.Schedules, show.Link("schedules"), (*partSearch).schedules},
		{"type", core.EventTypes, show.Link("types"), (*partSearch).types},
		{"link", core.Links, show.Link("links"), (*partSearch).links},
		{"stream", core.Streams, show.Link("streams"), (*partSearch).streams},
		{"key", core.Keys, show.Link("keys"), (*partSearch).keys},
	}
}

// findParts adds the things whose names contain a text to those that are found already.
func findParts(v *ui.Visit, text string, found []match) findPage {
	ctx, cancel := context.WithTimeout(v.Ctx, partsTimeout)
	defer cancel()
	hurried := *v
	hurried.Ctx = ctx
	kinds := slices.DeleteFunc(partKinds(text), func(k partKind) bool { return !v.MaySome(core.Read, k.object) })
	searches := make([]partSearch, len(kinds))
	var group sync.WaitGroup
	for i, kind := range kinds {
		group.Go(func() {
			searches[i] = partSearch{Visit: &hurried, text: text}
			if err := kind.search(&searches[i]); err != nil {
				searches[i].cut = true
			}
		})
	}
	group.Wait()
	p := findPage{Matches: found}
	for i, s := range searches {
		for _, m := range s.found {
			m.Kind = cmp.Or(m.Kind, kinds[i].name)
			if !slices.ContainsFunc(p.Matches, m.isSame) {
				p.Matches = append(p.Matches, m)
			}
		}
		if s.cut {
			p.Unfinished = append(p.Unfinished, match{Name: kinds[i].name + "s", Link: kinds[i].list})
		}
	}
	return p
}

// isSame reports whether two matches are about one thing. A link may name a run with or without its number.
func (m match) isSame(other match) bool {
	return m.Link == other.Link || m.Kind == "run" && other.Kind == "run" && m.Name == other.Name
}

func hasLink(list []match, link string) bool {
	return slices.ContainsFunc(list, func(m match) bool { return m.Link == link })
}

// offer keeps a thing if its name contains the text, in upper or lower case.
func (s *partSearch) offer(m match) {
	switch {
	case !strings.Contains(strings.ToLower(m.Name), strings.ToLower(s.text)) || hasLink(s.found, m.Link):
	case len(s.found) == matchesOfKind:
		s.cut = true
	default:
		s.found = append(s.found, m)
	}
}

// offerNamed offers a thing whose page takes the parameter "name".
func (s *partSearch) offerNamed(page, name string) {
	s.offer(match{Name: name, Link: show.Link(page, "name", name)})
}

// firstNames returns as many elements as a search looks at.
func firstNames[T any](s *partSearch, seq iter.Seq2[T, error], n int) ([]T, error) {
	list, more, err := ui.Take(seq, n)
	s.cut = s.cut || more
	return list, err
}

func (s *partSearch) events() error {
	page, err := search.Events(s.Visit, client.Query{EventID: s.text, Reverse: true}, matchesOfKind, eventsSearched)
	s.cut = page.Next != 0
	for _, e := range page.Rows {
		s.offer(match{Name: s.text, Link: show.Link("event", "position", e.Position), About: e.Type + " in " + e.Stream, whole: true})
	}
	return err
}

func idContains(text string) string { return "id contains " + explain.FilterText(text) }

func (s *partSearch) runs() error {
	page, err := runs.FirstPage(s.Visit, idContains(s.text), client.ListOptions{Page: ui.PageSize})
	s.cut = page.Cursor != ""
	for _, r := range page.Runs {
		s.offer(match{Name: r.ID, Link: show.Link("run", "id", r.ID), About: aboutRun(r)})
	}
	return err
}

func (s *partSearch) workflows() error {
	list, err := s.Client.Definitions(s.Ctx)
	for _, d := range list {
		s.offer(match{Name: d.Name, Link: show.Link("runs", "type", d.Name)})
	}
	return err
}

func (s *partSearch) subscriptions() error {
	list, err := firstNames(s, s.Client.Subscriptions(s.Ctx, "", client.AllowStale), namesSearched)
	for i := range list {
		s.offerNamed("subscription", list[i].Name)
	}
	return err
}

func (s *partSearch) schedules() error {
	list, err := firstNames(s, s.Client.SchedulesAfter(s.Ctx, "", "", client.AllowStale), namesSearched)
	for i := range list {
		s.offerNamed("schedule", list[i].Name)
	}
	return err
}

func (s *partSearch) queues() error {
	list, err := s.Client.Queues(s.Ctx)
	for i := range list {
		s.offerNamed("queue", list[i].Name)
	}
	return err
}

func (s *partSearch) types() error {
	list, _, err := s.Client.EventTypes(s.Ctx)
	for i := range list {
		s.offerNamed("type", list[i].Name)
	}
	return err
}

func (s *partSearch) links() error {
	list, _, err := s.Client.Links(s.Ctx)
	for i := range list {
		s.offerNamed("link", list[i].Name)
	}
	return err
}

// streams finds the beginning of a name among all streams, and other parts among the first of the user's own.
func (s *partSearch) streams() error {
	const streamsInPage = 1000
	offer := func(name string) { s.offer(match{Name: name, Link: show.Link("events", "stream", name)}) }
	begun, _, _ := s.Client.StreamPage(s.Ctx, s.text, "", matchesOfKind+1) // the text may be no valid prefix
	for _, stream := range begun {
		offer(stream.Name)
	}
	after := ""
	for range namesSearched / streamsInPage {
		page, more, err := s.Client.StreamPage(s.Ctx, "", after, streamsInPage)
		for _, stream := range page {
			after = stream.Name
			if event.CheckUnreserved(stream.Name, "") == nil {
				offer(stream.Name)
			}
		}
		if !more || s.cut {
			return err
		}
		if strings.HasPrefix(after, event.RunStreamPrefix) {
			after = workflows.HistoryStream("\U0010fffd") // skips the other histories
		}
	}
	s.cut = true
	return nil
}

// keys finds buckets, the beginning of any key, and other parts among a bucket's first keys.
func (s *partSearch) keys() error {
	buckets, err := firstNames(s, s.Client.Buckets(s.Ctx, "", client.KeyReadOptions{}), maxSearchedBuckets)
	for _, b := range buckets {
		s.offer(match{Kind: "bucket", Name: b.Name, Link: show.Link("keys", "bucket", b.Name)})
		for _, prefix := range []string{"", strings.TrimPrefix(s.text, b.Name+"/")} {
			page, err := s.Client.Bucket(b.Name).Page(s.Ctx, prefix, "", keysSearched, client.KeyReadOptions{})
			for _, e := range page.Keys {
				s.offer(match{Name: b.Name + "/" + e.Key, Link: show.Link("key", "bucket", b.Name, "key", e.Key)})
			}
			if err == nil && !page.More {
				break
			}
			s.cut = true
		}
	}
	return err
}
