package links

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// The measures of the picture of links, in pixels.
const (
	arrowHeight = 26
	linkPadding = 14
	// linksDrawn is how many links of a page the picture has.
	linksDrawn = 12
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "links", Template: "links", Section: "links", Load: loadLinks})
	catalog.AddPage(ui.Page{Path: "link", Template: "link", Section: "links", Load: loadLink})
	controls := ui.Needs(core.Control, core.Links)
	catalog.AddAction(ui.Action{
		Name: "link.pause", Label: "Pause", Needs: controls,
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{
				Title: "Pause " + a.Get("name"), Fields: []ui.Field{ui.NoteField},
				Text: "Nothing crosses the link until you resume it. Both sides keep the events that the other side lacks, up to the link's limits.",
			}, nil
		},
		Command: func(a url.Values) string {
			return shell.Edri("links pause", a.Get("name")).Flag("note", a.Get("note")).String()
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			l, err := v.Client.PauseLink(v.Ctx, a.Get("name"), a.Get("note"))
			return ui.Outcome{Text: l.Name + " is paused."}, err
		},
	})
	catalog.AddAction(ui.Action{
		Name: "link.resume", Label: "Resume", Main: true, Needs: controls,
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{Title: "Resume " + a.Get("name"), Text: "Do not resume the links of a restored cluster while the original still runs."}, nil
		},
		Command: func(a url.Values) string { return shell.Edri("links resume", a.Get("name")).String() },
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			l, err := v.Client.ResumeLink(v.Ctx, a.Get("name"))
			return ui.Outcome{Text: l.Name + " is resumed."}, err
		},
	})
	catalog.AddAction(ui.Action{
		Name: "link.skip", Label: "Skip the event", Destructive: true, Needs: controls,
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{
				Title: "Skip event " + a.Get("position"), Harmful: true,
				Text: "The destination never gets this event, and records that it was skipped. If you remove the cause instead, the link continues automatically.",
			}, nil
		},
		Command: func(a url.Values) string { return shell.Edri("links skip", a.Get("name"), a.Get("position")).String() },
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			p, err := ui.NumberOf(a, "position")
			if err == nil {
				_, err = v.Client.SkipLinkEvent(v.Ctx, a.Get("name"), event.Position(p))
			}
			return ui.Outcome{Text: a.Get("name") + " has skipped the event."}, err
		},
	})
}

// linkRow is a link with the tone of its state.
type linkRow struct {
	client.Link
	Status show.Status
	Flows  []linkFlow
}

type linkFlow struct {
	client.LinkFlow
	Name string
}

var linkTones = map[client.LinkState]string{
	client.LinkConnected: "good", client.LinkConnecting: "busy", client.LinkPaused: "warn", client.LinkDown: "bad", client.LinkStopped: "bad",
}

func newLinkRow(l client.Link) linkRow {
	state := show.Status{Text: string(l.State), Tone: linkTones[l.State]}
	if l.State == client.LinkConnected && l.Reason != "" {
		state = show.Status{Text: "stalled", Tone: "bad"}
	}
	return linkRow{l, state, []linkFlow{{l.Sent, "Sent"}, {l.Received, "Received"}}}
}

// Behind, Lag and Rate are for both directions.
func (l linkRow) Behind() uint64     { return l.Sent.Behind + l.Received.Behind }
func (l linkRow) Lag() time.Duration { return max(l.Sent.Lag, l.Received.Lag) }
func (l linkRow) Rate() float64      { return l.Sent.Rate + l.Received.Rate }

// linkPicture has this cluster on the left, and a box for each link on the right.
type linkPicture struct {
	Height int
	Boxes  []linkBox
}

type linkBox struct {
	linkRow
	Y, Height int
	Arrows    []linkArrow
}

// linkArrow is a kind of traffic. Y counts from the top of its box.
type linkArrow struct {
	Y                 int
	Label             string
	Out, In, Requests bool
}

func drawLinks(links []linkRow) (p linkPicture) {
	for _, l := range links[:min(len(links), linksDrawn)] {
		box := linkBox{linkRow: l, Y: p.Height}
		add := func(verb string, patterns []string, a linkArrow) {
			if slices.Contains(patterns, "*") {
				patterns = []string{"all types"}
			}
			if len(patterns) > 0 {
				a.Label = verb + " " + strings.Join(patterns, ", ")
				box.Arrows = append(box.Arrows, a)
			}
		}
		add("shares", l.Config.Share, linkArrow{Out: true, In: true})
		add("sends", l.Config.Send, linkArrow{Out: true})
		add("receives", l.Config.Receive, linkArrow{In: true})
		add("asks", l.Config.Ask, linkArrow{Out: true, Requests: true})
		add("answers", l.Config.Answer, linkArrow{In: true, Requests: true})
		box.Height = max(len(box.Arrows), 2)*arrowHeight + linkPadding
		for i := range box.Arrows {
			box.Arrows[i].Y = (box.Height-len(box.Arrows)*arrowHeight)/2 + i*arrowHeight + arrowHeight*3/4
		}
		p.Boxes, p.Height = append(p.Boxes, box), p.Height+box.Height+linkPadding
	}
	p.Height -= linkPadding
	return p
}

type linkList struct {
	ui.ListPage[linkRow]
	Picture linkPicture
}

var linkListing = ui.Listing[linkRow]{
	Noun: "link",
	Columns: []ui.Column[linkRow]{
		ui.ByValue("name", func(r linkRow) string { return r.Name }),
		ui.ByValue("state", func(r linkRow) string { return r.Status.Text }),
		ui.ByValue("behind", linkRow.Behind),
		ui.ByValue("lag", linkRow.Lag),
	},
}

func loadLinks(v *ui.Visit) (any, error) {
	links, _, err := v.Client.Links(v.Ctx)
	p := linkListing.Page(v, ui.RowsOf(links, newLinkRow), false)
	return linkList{p, drawLinks(p.Rows)}, err
}

type linkPage struct {
	linkRow
	Settings explain.Facts
	Picture  linkPicture
	Losses   []ui.LossCard
}

func loadLink(v *ui.Visit) (any, error) {
	l, err := v.Client.Link(v.Ctx, v.Params.Get("name"))
	if err != nil {
		return nil, err
	}
	v.Title = l.Name
	row := newLinkRow(l)
	return linkPage{row, explain.LinkSettings(l), drawLinks([]linkRow{row}), v.Losses("link", l.Name)}, nil
}
