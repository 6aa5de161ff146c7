package subscriptions

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

const (
	deadLettersShown = 100 // one answer of the node
	// largestGroupsShown is how many groups a page lists even if it has none of their dead letters.
	largestGroupsShown = 20
)

// deadGroup has the dead letters whose last attempts failed alike.
type deadGroup struct {
	ID      string
	Reason  string // of the first
	Deleted bool   // their events are deleted
	Count   int
	Letters []client.DeadLetter // those on the page
}

// IsOnPage reports whether the page has all dead letters of the group.
func (p *subscriptionPage) IsOnPage(g *deadGroup) bool {
	return g.Count == len(g.Letters) && !p.DeadCut
}

// ArgsOf names the dead letters of a group for an action. If the page lacks some, the action's dialog finds them.
func (p *subscriptionPage) ArgsOf(g *deadGroup) []any {
	args := []any{"name", p.Name}
	if !p.IsOnPage(g) {
		return append(args, "all", "1", "group", g.ID, "since", fixedTime(p.within.Since), "until", fixedTime(p.within.Until))
	}
	for _, d := range g.Letters {
		args = append(args, "position", d.Position)
	}
	return args
}

// fixedTime writes an end of a time range, so that an age does not move while a dialog is open.
func fixedTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return show.Exact(t)
}

// groupOf returns the group of a dead letter, without a count.
func groupOf(d client.DeadLetter) deadGroup {
	if d.Event == nil && !d.Hidden {
		return deadGroup{ID: "deleted", Reason: "The event was deleted, and its reason with it", Deleted: true}
	}
	reason := ""
	if n := len(d.Attempts); n > 0 {
		reason = d.Attempts[n-1].Reason
	}
	return deadGroup{ID: show.RowID(explain.Gist(reason)), Reason: show.Short(300, cmp.Or(reason, "No reason was given"))}
}

// deadCounts has the groups of a subscription, the largest first.
type deadCounts struct {
	groups []deadGroup
	cut    bool
}

// countDeadLetters counts the groups, as far as ui.CountTime allows.
func countDeadLetters(v *ui.Visit, name string, within ui.TimeRange) (c deadCounts, _ error) {
	places, began := map[string]int{}, time.Now()
	for d, err := range v.Client.DeadLetters(v.Ctx, name, client.Linearizable) {
		if err != nil {
			return c, err
		}
		if time.Since(began) > ui.CountTime {
			c.cut = true
			break
		}
		if !within.Has(d.Stamp) {
			continue
		}
		g := groupOf(d)
		if _, known := places[g.ID]; !known {
			places[g.ID] = len(c.groups)
			c.groups = append(c.groups, g)
		}
		c.groups[places[g.ID]].Count++
	}
	slices.SortStableFunc(c.groups, func(a, b deadGroup) int { return b.Count - a.Count })
	return c, nil
}

// loadDeadLetters reads one page of dead letters, and counts the groups among all of them.
func (p *subscriptionPage) loadDeadLetters(v *ui.Visit) error {
	within, err := ui.TimeRangeOf(v.Params)
	if err != nil {
		return err
	}
	p.within = within
	if err := p.readDeadLetters(v); err != nil {
		return err
	}
	if p.NextDead == "" && v.Query("after") == "" {
		return nil // the page has them all
	}
	name := fmt.Sprintf("dead %q %d %q %q", p.Name, p.Dead, v.Query("since"), v.Query("until"))
	counts, err := ui.Remember(v, name, 10*time.Second, func() (deadCounts, error) { return countDeadLetters(v, p.Name, within) })
	p.DeadCut = counts.cut || err != nil
	for i, counted := range counts.groups {
		if g := p.group(counted.ID); g != nil {
			g.Count = max(g.Count, counted.Count)
		} else if i < largestGroupsShown {
			p.Groups = append(p.Groups, &counted)
		}
	}
	return err
}

func (p *subscriptionPage) readDeadLetters(v *ui.Visit) error {
	after, err := ui.NumberOf(v.Params, "after")
	if err != nil {
		return err
	}
	read, last := 0, event.Position(0)
	for d, err := range v.Client.DeadLettersAfter(v.Ctx, p.Name, event.Position(after), client.Linearizable) {
		if err != nil {
			return err
		}
		if p.DeadShown == deadLettersShown || read == ui.ListWindow {
			p.NextDead = last.String()
			break
		}
		read, last = read+1, d.Position
		if p.within.Has(d.Stamp) {
			p.addDeadLetter(d)
		}
	}
	return nil
}

func (p *subscriptionPage) group(id string) *deadGroup {
	if i := slices.IndexFunc(p.Groups, func(g *deadGroup) bool { return g.ID == id }); i >= 0 {
		return p.Groups[i]
	}
	return nil
}

func (p *subscriptionPage) addDeadLetter(d client.DeadLetter) {
	own := groupOf(d)
	g := p.group(own.ID)
	if g == nil {
		g = &own
		p.Groups = append(p.Groups, g)
	}
	g.Letters = append(g.Letters, d)
	g.Count++
	p.DeadShown++
}
