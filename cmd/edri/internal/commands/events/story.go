package events

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func storyCommand(a *app.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "story POSITION",
		Short: "Show what caused an event, and what came of it",
		Long: `Show the causes of an event and all that followed from it, as a tree. This tree, called a
story, traces cause and effect across deliveries, requests, schedules, workflow runs and
links. The output also names the subscriptions that have not handled an event yet, or have
stopped retrying it. A * marks the chosen event, and the column AFTER shows the time since
that event.

A story shows at most the 1,000 events that are nearest to the chosen event. The tree
stops at events that you may not read, and at deleted events.

edri finds related events by their correlation id, which handlers and runs copy to the
events that they write. A story can miss an event that lacks this id. Such a later event
is found only if it is within 1,024 positions of another event in the story, or if a
handler wrote it and the handler's subscription has since advanced by at most 10,000
positions. If an event names its cause only in the attribute causationid, and the cause
lacks the same correlation id, edri searches only the preceding 1,024 positions.

JSON output has every event, each with the position of its parent.`,
		Example: `  edri events story 17
  edri events story 17 --output json`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			positions, err := flagvalue.ParsePositions(args)
			if err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				s, err := c.Story(ctx, positions[0], client.Linearizable)
				if err != nil {
					return err
				}
				if a.Output != output.Text {
					return a.WriteJSON(newStoryJSON(s))
				}
				_, err = a.Stdout.Write(renderStory(s, positions[0], all))
				return output.WrapWrite(err)
			})
		}),
	}
	cmd.Flags().BoolVar(&all, "all", false, "also show workflow history events that caused no other event")
	return cmd
}

func renderStory(s client.Story, chosen event.Position, all bool) []byte {
	var out bytes.Buffer
	fmt.Fprintf(&out, "  %10s  %10s  %s\n", "POSITION", "AFTER", "EVENT")
	var write func(l *explain.StoryLine, depth int)
	write = func(l *explain.StoryLine, depth int) {
		mark, position, text := ' ', "", l.Title
		if l.Chosen {
			mark = '*'
		}
		if l.Event != nil {
			position = l.Event.Position.String()
		}
		if l.State != "" {
			text += " [" + l.State + "]"
		}
		if l.Note != "" {
			text += "  " + l.Note
		}
		fmt.Fprintf(&out, "%c %10s  %10s  %s%s\n", mark, position, l.After, strings.Repeat("  ", depth), explain.Printable(text))
		for _, child := range l.Children {
			write(child, depth+1)
		}
	}
	write(explain.TellStory(s, chosen, all), 0)
	for _, note := range explain.StoryNotes(s) {
		fmt.Fprintf(&out, "\n%s\n", note)
	}
	return out.Bytes()
}

type storyJSON struct {
	Events       []storyEventJSON `json:"events"`
	Missing      int              `json:"missing"`
	More         bool             `json:"more"`
	DeletedCause event.Position   `json:"deleted_cause,omitempty,string"`
}

type storyEventJSON struct {
	Position     event.Position        `json:"position,string"`
	Parent       event.Position        `json:"parent,omitempty,string"`
	Stamp        time.Time             `json:"stamp"`
	Stream       string                `json:"stream"`
	Type         string                `json:"type"`
	ID           string                `json:"id"`
	Source       string                `json:"source"`
	Subject      string                `json:"subject,omitempty"`
	Kind         string                `json:"kind,omitempty"`
	Actor        string                `json:"actor,omitempty"`
	Origin       string                `json:"origin,omitempty"`
	Subscription string                `json:"subscription,omitempty"`
	Schedule     string                `json:"schedule,omitempty"`
	Run          string                `json:"run,omitempty"`
	Workflow     string                `json:"workflow,omitempty"`
	Name         string                `json:"name,omitempty"`
	RunStatus    workflows.Status      `json:"run_status,omitempty"`
	RunPaused    bool                  `json:"run_paused,omitempty"`
	RunError     string                `json:"run_error,omitempty"`
	Failing      []explain.FailingJSON `json:"failing,omitempty"`
	ScheduledFor time.Time             `json:"scheduled_for,omitzero"`
	Open         []openDeliveryJSON    `json:"open,omitempty"`
	MoreOpen     int                   `json:"more_open,omitempty"`
}

type openDeliveryJSON struct {
	Subscription string              `json:"subscription"`
	Dead         bool                `json:"dead"`
	Paused       bool                `json:"paused,omitempty"`
	Behind       uint64              `json:"behind,string"`
	Attempts     int                 `json:"attempts"`
	Last         *output.AttemptJSON `json:"last,omitempty"`
}

func newStoryJSON(s client.Story) storyJSON {
	j := storyJSON{Missing: s.Missing, More: s.More, DeletedCause: s.DeletedCause}
	for _, e := range s.Events {
		one := storyEventJSON{
			Position: e.Position, Parent: e.Parent, Stamp: e.Stamp, Stream: e.Stream, Type: e.Type, ID: e.ID, Source: e.Source, Subject: e.Subject,
			Kind: e.Kind, Actor: e.Actor, Origin: e.Origin, Subscription: e.Subscription, Schedule: e.Schedule, Run: e.Run, Workflow: e.Workflow,
			Name: e.Name, RunStatus: e.RunStatus, RunPaused: e.RunPaused, ScheduledFor: e.ScheduledFor, MoreOpen: e.MoreOpen, RunError: e.RunError,
		}
		for _, f := range e.Failing {
			one.Failing = append(one.Failing, explain.FailingJSON(f))
		}
		for _, o := range e.Open {
			open := openDeliveryJSON{Subscription: o.Subscription, Dead: o.Dead, Paused: o.Paused, Behind: o.Behind, Attempts: o.Attempts}
			if o.Attempts > 0 {
				open.Last = &output.AttemptJSON{Time: o.Last.Stamp, Reason: o.Last.Reason}
			}
			one.Open = append(one.Open, open)
		}
		j.Events = append(j.Events, one)
	}
	return j
}
