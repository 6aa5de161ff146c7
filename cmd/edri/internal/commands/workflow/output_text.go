package workflow

import (
	"context"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// outputText prints a run's output for people.
type outputText struct {
	app     *app.App
	printed map[string]bool // the calls that have printed an item
	call    string          // that printed last
	last    []byte          // the last byte that was printed, if any
}

func (t *outputText) printRun(ctx context.Context, c *client.Client, run client.RunID, follow bool) error {
	calls, position, err := storedCalls(ctx, c, run)
	if err != nil {
		return err
	}
	for _, call := range calls {
		if err := t.print(*call); err != nil {
			return err
		}
	}
	if !follow {
		return t.endLine()
	}
	for part, err := range c.Output(ctx, run, position) {
		if err == nil {
			err = t.print(part)
		}
		if err != nil {
			_ = t.endLine() // the first error says more
			return err
		}
	}
	return t.endLine()
}

func (t *outputText) print(part workflows.OutputPart) error {
	replaces := part.Replaces && t.printed[part.Call]
	if replaces || part.Call != t.call && len(part.Items) > 0 {
		if err := t.endLine(); err != nil {
			return err
		}
	}
	if replaces {
		t.app.Note(fmt.Sprintf("discard the output of step %s above: that attempt does not count", explain.Printable(part.Step)))
	}
	for _, item := range part.Items {
		t.call = part.Call
		t.printed[part.Call] = true
		if err := t.write(explain.AppendOutput(t.last, item)[len(t.last):]); err != nil {
			return err
		}
	}
	return nil
}

func (t *outputText) endLine() error {
	if len(t.last) == 0 || t.last[0] == '\n' {
		return nil
	}
	return t.write([]byte("\n"))
}

func (t *outputText) write(text []byte) error {
	if len(text) == 0 {
		return nil
	}
	t.last = []byte{text[len(text)-1]}
	_, err := t.app.Stdout.Write(text)
	return output.WrapWrite(err)
}

// storedCalls merges the stored parts into one part for each call, which lacks the items that were replaced. It also
// returns the position at which to resume.
func storedCalls(ctx context.Context, c *client.Client, run client.RunID) (calls []*workflows.OutputPart, position string, _ error) {
	byName := map[string]*workflows.OutputPart{}
	for part, err := range c.StoredOutput(ctx, run, "") {
		if err != nil {
			return nil, "", err
		}
		call := byName[part.Call]
		if call == nil {
			call = &workflows.OutputPart{Call: part.Call, Step: part.Step}
			byName[part.Call] = call
			calls = append(calls, call)
		}
		if part.Replaces {
			call.Items = nil
		}
		call.Items = append(call.Items, part.Items...)
		position = part.Position
	}
	return calls, position, nil
}
