package console_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// The following code is in docs/guides/workflows/output.md.

var answerStep = workflows.NewStep("answer", func(ctx context.Context, question string) (string, error) {
	tokens := []string{"You ", "asked: ", question}
	for _, token := range tokens {
		if err := workflows.Output(ctx, token); err != nil {
			return "", err
		}
	}
	return strings.Join(tokens, ""), nil
})

func readOutput(ctx context.Context, c *client.Client, run client.RunID) (map[string][]json.RawMessage, error) {
	items := map[string][]json.RawMessage{}
	for part, err := range c.Output(ctx, run, "") {
		if err != nil {
			return nil, err
		}
		if part.Replaces {
			items[part.Call] = nil
		}
		items[part.Call] = append(items[part.Call], part.Items...)
	}
	return items, nil
}

func TestOutputNeedsReadOnItsWorkflowAndItsOwnPurge(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h, ctx := open(t), t.Context()
	chat := workflows.Define("chat", 1, answerStep.Do)
	h.workOn(chat)
	for _, id := range []string{"c", "c2"} {
		run, err := chat.Start(ctx, h.client, "why?", workflows.StartOptions{ID: id})
		h.must(err)
		items, err := readOutput(ctx, h.client, run.RunID())
		if got, want := fmt.Sprintf("%s", items), `map[1/1:["You " "asked: " "why?"]]`; err != nil || got != want {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
	}
	run := client.RunID{ID: "c"}
	for verb, want := range map[string]event.Code{"read": "", "control": event.CodeDenied} {
		grant := client.Grant{May: []string{verb}, Names: map[string][]string{"workflows": {"chat"}}}
		h.must(h.client.SetRole(ctx, client.Role{Name: verb, Grants: []client.Grant{grant}}))
		if items, err := readOutput(ctx, h.as(verb).client, run); event.CodeOf(err) != want || err == nil && len(items) == 0 {
			t.Errorf("%s on the workflow: got %s, %v, want the code %q", verb, items, err, want)
		}
	}

	want := []client.Unreached{{Kind: "output", Name: "output/c", Count: 1}}
	expect := func(p client.DeletionPreview, err error) {
		t.Helper()
		if err != nil || !slices.Equal(p.Unreached, want) {
			t.Errorf("got %v, %v, want %v", p.Unreached, err, want)
		}
	}
	end := func(name string) event.Revision {
		stream, err := h.client.Stream(ctx, name, client.ReadOptions{})
		h.must(err)
		return stream.Revision + 1
	}
	_, err := h.client.SetRetention(ctx, client.RetentionChange{KeepRunHistory: new(true)})
	h.must(err)
	h.must(h.client.DeleteRun(ctx, run))
	expect(h.client.PreviewPurge(ctx, "run/c", end("run/c")))
	h.must(h.client.PurgeStream(ctx, "run/c", end("run/c")))
	expect(h.client.PreviewErase(ctx))
	h.must(h.client.PurgeStream(ctx, "output/c", end("output/c")))
	want = nil
	expect(h.client.PreviewErase(ctx))
}
