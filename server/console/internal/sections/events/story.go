package events

import (
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// storyCard is the story on an event's page. Its error leaves the rest of the page standing.
type storyCard struct {
	Lines []storyLine // the first event; none after an error
	Alone bool        // nothing is known beside the event itself
	// Hidden is true if the tree leaves out events of runs' histories.
	Hidden bool
	Notes  []string
	Err    error
}

type storyLine struct {
	*explain.StoryLine
	ID, Link string
	Below    []storyLine
}

func loadStory(v *ui.Visit, p event.Position) storyCard {
	s, err := ui.Remember(v, fmt.Sprint("story ", p), time.Minute, func() (client.Story, error) {
		s, err := v.Client.Story(v.Ctx, p, client.AllowStale)
		if event.CodeOf(err) == event.CodeNotFound { // this node may lag
			return v.Client.Story(v.Ctx, p, client.Linearizable)
		}
		return s, err
	})
	if err != nil {
		return storyCard{Err: err}
	}
	events := 0
	var lineOf func(l *explain.StoryLine, parent string) storyLine
	lineOf = func(l *explain.StoryLine, parent string) storyLine {
		line := storyLine{StoryLine: l, ID: parent + "-" + show.RowID(l.Subscription, fmt.Sprint(l.Seq)), Link: placeOf(l)}
		if l.Event != nil {
			line.ID, events = fmt.Sprint("story", l.Event.Position), events+1
		}
		for _, child := range l.Children {
			line.Below = append(line.Below, lineOf(child, line.ID))
		}
		return line
	}
	first := lineOf(explain.TellStory(s, p, v.Params.Get("story") == "all"), "")
	notes := explain.StoryNotes(s)
	return storyCard{Lines: []storyLine{first}, Alone: len(first.Below)+len(notes) == 0 && len(s.Events) == 1, Hidden: events < len(s.Events), Notes: notes}
}

// placeOf returns the page that a line leads to, or "".
func placeOf(l *explain.StoryLine) string {
	switch {
	case l.Subscription != "":
		return show.Link("subscription", "name", l.Subscription)
	case l.Run != "" && (l.Event == nil || l.Event.RunStatus != ""):
		slash := strings.LastIndex(l.Run, "/")
		return show.Link("run", "id", l.Run[:slash], "number", l.Run[slash+1:])
	case l.Event == nil, l.Chosen:
		return ""
	}
	return show.Link("event", "position", l.Event.Position)
}
