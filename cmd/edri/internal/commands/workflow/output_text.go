package workflow

import (
	"context"
	"fmt"
	"slices"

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
	position, err := t.printStored(ctx, c, run)
	if err != nil {
		return err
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

// storedCall has the text of a call, without the items that were replaced.
type storedCall struct {
	name   string
	pieces []output.Piece
	last   []byte // the last byte of the text, if any
}

// printStored prints the stored output call by call, and returns the position at which to resume. It first holds the
// text back, because calls can overlap, and because a later part can replace a call's text.
func (t *outputText) printStored(ctx context.Context, c *client.Client, run client.RunID) (position string, _ error) {
	held := output.Hold(t.app.Stdout, true)
	defer held.Discard()
	var calls []*storedCall
	byName := map[string]*storedCall{}
	for part, err := range c.StoredOutput(ctx, run, "") {
		if err != nil {
			return "", err
		}
		if byName[part.Call] == nil {
			byName[part.Call] = &storedCall{name: part.Call}
			calls = append(calls, byName[part.Call])
		}
		if err := byName[part.Call].add(part, held); err != nil {
			return "", err
		}
		position = part.Position
	}
	for _, call := range calls {
		if err := t.printCall(call, held); err != nil {
			return "", err
		}
	}
	return position, nil
}

func (c *storedCall) add(part workflows.OutputPart, held *output.Held) error {
	if part.Replaces {
		c.pieces, c.last = nil, nil
	}
	if len(part.Items) == 0 {
		return nil
	}
	text := c.last
	for _, item := range part.Items {
		text = explain.AppendOutput(text, item)
	}
	piece, err := held.Keep(text[len(c.last):])
	c.pieces = append(c.pieces, piece)
	c.last = slices.Clone(text[max(len(text)-1, 0):])
	return err
}

func (t *outputText) printCall(call *storedCall, held *output.Held) error {
	if len(call.pieces) == 0 {
		return nil
	}
	if err := t.endLine(); err != nil {
		return err
	}
	t.call = call.name
	t.printed[call.name] = true
	for _, piece := range call.pieces {
		text, err := held.Piece(piece)
		if err == nil {
			err = t.write(text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
