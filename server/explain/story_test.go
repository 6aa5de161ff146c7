package explain

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func treeText(l *StoryLine) string {
	var below []string
	for _, child := range l.Children {
		below = append(below, treeText(child))
	}
	return strings.Join(strings.Fields(fmt.Sprint(l.Title, " ", l.State, " ", l.Note)), " ") + strings.TrimSuffix("("+strings.Join(below, "; ")+")", "()")
}

func TestAStoryHidesOnlyTheBookkeepingOfRuns(t *testing.T) {
	t.Parallel()
	of := func(p, parent event.Position, run, kind, name string) client.StoryEvent {
		return client.StoryEvent{Position: p, Parent: parent, Run: run, Workflow: "w", Type: workflows.HistoryPrefix + kind, Name: name}
	}
	s := client.Story{Events: []client.StoryEvent{
		of(1, 0, "a/1", workflows.KindStarted, ""), of(2, 1, "a/1", workflows.KindCalled, ""), of(3, 1, "a/1", workflows.KindStepCompleted, "pay"),
		{Position: 4, Parent: 3, Type: "paid", Open: []client.OpenDelivery{{Subscription: "mail", Paused: true, Behind: 7}}},
		of(5, 4, "b/2", workflows.KindEvent, ""),
	}}
	s.Events[0].RunStatus, s.Events[0].ScheduledFor = workflows.Running, time.Unix(0, 0)
	want := "run w a/1 running started by a schedule, for 1970-01-01T00:00:00.000Z(step pay completed in run a/1(paid(event received in run b/2; subscription mail paused 7 positions behind)))"
	if got := treeText(TellStory(s, 1, false)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	for _, tree := range []*StoryLine{TellStory(s, 1, true), TellStory(s, 2, false)} {
		if got := treeText(tree); !strings.Contains(got, "code called") {
			t.Errorf("the chosen event, or all events, are not in %s", got)
		}
	}
}

func TestALongChainStaysOnTheScreen(t *testing.T) {
	t.Parallel()
	var s client.Story
	for p := range event.Position(maxStoryDepth + 2) {
		s.Events = append(s.Events, client.StoryEvent{Position: p + 1, Parent: p, Type: "t"})
	}
	want := strings.Repeat("t(", maxStoryDepth-1) + "t; t caused by 10; t caused by 11" + strings.Repeat(")", maxStoryDepth-1)
	if got := treeText(TellStory(s, 1, false)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
