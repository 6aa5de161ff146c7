package types

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

const (
	// subscriptionsSearched is how many subscriptions a page reads at most to find some of them.
	subscriptionsSearched = 1000
	// typeChangesSearched and maxTypeChangesBytes bound the changes of types that a page reads.
	typeChangesSearched = 200
	maxTypeChangesBytes = 8 << 20
	versionsShown       = 10
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "types", Template: "types", Section: "types", Load: loadTypes})
	catalog.AddPage(ui.Page{Path: "type", Template: "type", Section: "types", Load: loadType})
}

// typeRow is an event type with the subscriptions that get it.
type typeRow struct {
	client.EventType
	Kind           string
	Data, Response json.RawMessage // the schemas
	Schemas        json.RawMessage // that these refer to
	Readers        []typeReader
}

// typeReader is a subscription that gets events of a type: all of them, or only some.
type typeReader struct {
	health.Subscription
	All bool
}

func newTypeRow(t client.EventType, subscriptions []client.SubscriptionInfo) typeRow {
	var d struct {
		Kind                    string
		Data, Response, Schemas json.RawMessage
	}
	_ = json.Unmarshal([]byte(t.Definition), &d) // a type that is not registered has no definition
	row := typeRow{EventType: t, Kind: d.Kind, Data: d.Data, Response: d.Response, Schemas: d.Schemas}
	for _, s := range subscriptions {
		if may, must := selectsType(&s.Filter, t.Name); may {
			row.Readers = append(row.Readers, typeReader{health.StateOf(s), must && s.Stream == "" && s.StreamPrefix == "" && s.Where == ""})
		}
	}
	return row
}

// selectsType reports whether a filter may select an event of a type, and whether it selects all such events.
func selectsType(f *event.Filter, name string) (may, must bool) {
	pairs := func(want map[string]string, holds func(name, text string) bool) (may, must bool) {
		text, named := want["type"]
		may = !named || holds(name, text)
		return may, may && named && len(want) == 1
	}
	switch {
	case f.Exact != nil:
		return pairs(f.Exact, func(name, text string) bool { return name == text })
	case f.Prefix != nil:
		return pairs(f.Prefix, strings.HasPrefix)
	case f.Suffix != nil:
		return pairs(f.Suffix, strings.HasSuffix)
	case f.Not != nil:
		may, must = selectsType(f.Not, name)
		return !must, !may
	case f.Any != nil:
		for i := range f.Any {
			partMay, partMust := selectsType(&f.Any[i], name)
			may, must = may || partMay, must || partMust
		}
		return may, must
	}
	may, must = true, true
	for i := range f.All {
		partMay, partMust := selectsType(&f.All[i], name)
		may, must = may && partMay, must && partMust
	}
	return may, must
}

type typeList struct {
	Rows []typeRow
	Sets []client.TypeSet
	List ui.ListFrame
	Cut  bool // there are more subscriptions than were searched
}

var typeListing = ui.Listing[client.EventType]{
	Noun: "type",
	Columns: []ui.Column[client.EventType]{
		ui.ByValue("name", func(r client.EventType) string { return r.Name }),
		ui.ByValue("set", func(r client.EventType) string { return r.Set }),
	},
}

func loadTypes(v *ui.Visit) (any, error) {
	types, sets, err := v.Client.EventTypes(v.Ctx)
	if err != nil {
		return nil, err
	}
	subscriptions, cut, err := ui.Take(v.Client.Subscriptions(v.Ctx, "", client.Linearizable), subscriptionsSearched)
	list := typeList{Sets: slices.DeleteFunc(sets, func(s client.TypeSet) bool { return len(s.Closed) == 0 }), Cut: cut}
	types = slices.DeleteFunc(types, func(t client.EventType) bool { return !strings.HasPrefix(t.Name, v.Params.Get("prefix")) })
	listed := typeListing.Page(v, types, false)
	list.List = listed.List
	for _, t := range listed.Rows {
		list.Rows = append(list.Rows, newTypeRow(t, subscriptions))
	}
	return list, err
}

type typePage struct {
	typeRow
	Cut      bool
	Versions []typeVersion // the newest first
}

// typeVersion is a change that set a type, or deleted it.
type typeVersion struct {
	event.Recorded
	Number     uint64
	Reason     string // for a breaking change
	Definition json.RawMessage
	Difference []show.DifferenceLine // from the version before
}

// loadType shows a type as it is now, or as it was at the position "at". A type need not be registered.
func loadType(v *ui.Visit) (any, error) {
	name := v.Params.Get("name")
	v.Title = name
	at, err := ui.NumberOf(v.Params, "at")
	if err != nil {
		return nil, err
	}
	t, err := v.Client.EventType(v.Ctx, name, event.Position(at))
	if err != nil && event.CodeOf(err) != event.CodeNotFound {
		return nil, err
	}
	t.Name = name
	subscriptions, cut, err := ui.Take(v.Client.Subscriptions(v.Ctx, "", client.Linearizable), subscriptionsSearched)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(name, event.OwnTypePrefix) { // only a filter that names such a type gets it
		subscriptions = slices.DeleteFunc(subscriptions, func(s client.SubscriptionInfo) bool {
			return !strings.Contains(explain.FormatFilter(s.Filter), `"`+event.OwnTypePrefix)
		})
	}
	p := &typePage{typeRow: newTypeRow(t, subscriptions), Cut: cut}
	return p, p.loadVersions(v)
}

// loadVersions finds the type's versions among the newest changes of all types.
func (p *typePage) loadVersions(v *ui.Visit) error {
	size := 0
	for e, err := range v.ReadEvents(client.Query{Stream: event.TypesStream, Reverse: true, Limit: typeChangesSearched}) {
		size += len(e.Data)
		if err != nil || size > maxTypeChangesBytes || len(p.Versions) == versionsShown {
			return ui.UnlessHidden(err)
		}
		var change struct {
			Number  uint64
			Types   map[string]json.RawMessage
			Deleted []string
			Reason  string
		}
		if json.Unmarshal(e.Data, &change) != nil || change.Types[p.Name] == nil && !slices.Contains(change.Deleted, p.Name) {
			continue
		}
		definition := change.Types[p.Name]
		if n := len(p.Versions); n > 0 && definition != nil && p.Versions[n-1].Definition != nil {
			p.Versions[n-1].Difference = show.DifferenceOf(definition, p.Versions[n-1].Definition)
		}
		p.Versions = append(p.Versions, typeVersion{Recorded: e, Number: change.Number, Reason: change.Reason, Definition: definition})
	}
	return nil
}
