package console

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

// The measures of the picture of links, in pixels.
const (
	arrowHeight = 26
	linkPadding = 14
	// linksDrawn is how many links of a page the picture has.
	linksDrawn = 12
)

// addLinks adds the section's pages and actions to a catalog.
func addLinks(catalog *Catalog) {
	catalog.AddPage(page{Path: "links", Template: "links", Section: "links", Load: loadLinks})
	catalog.AddPage(page{Path: "link", Template: "link", Section: "links", Load: loadLink})
	controls := needs(core.Control, core.Links)
	catalog.AddAction(action{
		Name: "link.pause", Label: "Pause", Needs: controls,
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{
				Title: "Pause " + a.Get("name"), Fields: []field{noteField},
				Text: "Nothing crosses the link until you resume it. Both sides keep the events that the other side lacks, up to the link's limits.",
			}, nil
		},
		Command: func(a url.Values) string {
			return shell.Edri("links pause", a.Get("name")).Flag("note", a.Get("note")).String()
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			l, err := v.client.PauseLink(v.ctx, a.Get("name"), a.Get("note"))
			return outcome{Text: l.Name + " is paused."}, err
		},
	})
	catalog.AddAction(action{
		Name: "link.resume", Label: "Resume", Main: true, Needs: controls,
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{Title: "Resume " + a.Get("name"), Text: "Do not resume the links of a restored cluster while the original still runs."}, nil
		},
		Command: func(a url.Values) string { return shell.Edri("links resume", a.Get("name")).String() },
		Do: func(v *visit, a url.Values) (outcome, error) {
			l, err := v.client.ResumeLink(v.ctx, a.Get("name"))
			return outcome{Text: l.Name + " is resumed."}, err
		},
	})
	catalog.AddAction(action{
		Name: "link.skip", Label: "Skip the event", Destructive: true, Needs: controls,
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{
				Title: "Skip event " + a.Get("position"), Harmful: true,
				Text: "The destination never gets this event, and records that it was skipped. If you remove the cause instead, the link continues automatically.",
			}, nil
		},
		Command: func(a url.Values) string { return shell.Edri("links skip", a.Get("name"), a.Get("position")).String() },
		Do: func(v *visit, a url.Values) (outcome, error) {
			p, err := numberOf(a, "position")
			if err == nil {
				_, err = v.client.SkipLinkEvent(v.ctx, a.Get("name"), event.Position(p))
			}
			return outcome{Text: a.Get("name") + " has skipped the event."}, err
		},
	})
}

// linkRow is a link with the tone of its state.
type linkRow struct {
	client.Link
	Status status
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
	state := status{string(l.State), linkTones[l.State]}
	if l.State == client.LinkConnected && l.Reason != "" {
		state = status{"stalled", "bad"}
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
	listPage[linkRow]
	Picture linkPicture
}

var linkListing = listing[linkRow]{
	noun: "link",
	columns: []column[linkRow]{
		byValue("name", func(r linkRow) string { return r.Name }),
		byValue("state", func(r linkRow) string { return r.Status.Text }),
		byValue("behind", linkRow.Behind),
		byValue("lag", linkRow.Lag),
	},
}

func loadLinks(v *visit) (any, error) {
	links, _, err := v.client.Links(v.ctx)
	p := linkListing.page(v, rowsOf(links, newLinkRow), false)
	return linkList{p, drawLinks(p.Rows)}, err
}

type linkPage struct {
	linkRow
	Settings explain.Facts
	Picture  linkPicture
	Losses   []lossCard
}

func loadLink(v *visit) (any, error) {
	l, err := v.client.Link(v.ctx, v.query.Get("name"))
	if err != nil {
		return nil, err
	}
	v.Title = l.Name
	row := newLinkRow(l)
	return linkPage{row, explain.LinkSettings(l), drawLinks([]linkRow{row}), v.losses("link", l.Name)}, nil
}
