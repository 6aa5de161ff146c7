package runs

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

const (
	// A run's page shows the end of the output of its last calls.
	outputCallsShown = 10
	outputBytesShown = 8 << 10
	// outputPartsRead bounds the work for one page.
	outputPartsRead = 20_000
)

// runOutput is the output on a run's page.
type runOutput struct {
	Stream    string
	Calls     []*callOutput
	Shortened bool // some output is left out
	Err       error
}

type callOutput struct {
	call, Step string
	Done       bool
	text       []byte
	shortened  bool
}

// Text returns strings joined, and each other item as a line of JSON.
func (c *callOutput) Text() string {
	if c.shortened {
		return "…" + strings.ToValidUTF8(string(c.text), "")
	}
	return string(c.text)
}

// loadOutput returns nil if the run has no output that the user may read.
func loadOutput(v *ui.Visit, run client.RunID) *runOutput {
	o := &runOutput{Stream: workflows.OutputStream(run.ID)}
	if v.May(core.Read, core.Streams, o.Stream) { // other readers of the workflow get the output, but not the stream's head
		if _, err := v.Client.Stream(v.Ctx, o.Stream, client.ReadOptions{Consistency: client.Linearizable}); event.CodeOf(err) == event.CodeNotFound {
			return nil
		}
	}
	read := 0
	for part, err := range v.Client.StoredOutput(v.Ctx, run, "") {
		if err != nil || read == outputPartsRead {
			o.Err, o.Shortened = err, true
			break
		}
		o.add(part)
		read++
	}
	if extra := len(o.Calls) - outputCallsShown; extra > 0 {
		o.Calls, o.Shortened = o.Calls[extra:], true
	}
	if len(o.Calls) == 0 && o.Err == nil {
		return nil
	}
	return o
}

func (o *runOutput) add(part workflows.OutputPart) {
	i := slices.IndexFunc(o.Calls, func(c *callOutput) bool { return c.call == part.Call })
	if i < 0 {
		i = len(o.Calls)
		o.Calls = append(o.Calls, &callOutput{})
	}
	if part.Replaces && len(part.Items) == 0 {
		o.Calls = slices.Delete(o.Calls, i, i+1)
		return
	}
	c := o.Calls[i]
	if part.Replaces {
		*c = callOutput{call: part.Call, Step: part.Step}
	}
	c.Done = part.Done
	for _, item := range part.Items {
		c.text = explain.AppendOutput(c.text, item)
	}
	if extra := len(c.text) - outputBytesShown; extra > 0 {
		c.text, c.shortened = slices.Clone(c.text[extra:]), true
	}
}
