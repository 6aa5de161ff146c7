package streams

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/priorwrites"
	"github.com/edri-io/edri/server/explain"
)

func showCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "show STREAM",
		Short:   "Show a stream's revision and its first and last event",
		Example: `  edri streams show order/1`,
		Args:    cobra.ExactArgs(1),
		RunE:    a.Action(func(ctx context.Context, args []string) error { return showStream(ctx, a, args[0]) }),
	}
}

func showStream(ctx context.Context, a *app.App, name string) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	s, err := c.Stream(priorwrites.Assume(ctx), name, client.ReadOptions{})
	if err != nil {
		return err
	}
	// A node that knows the stream's last event; another may lag.
	fresh := client.Query{Stream: name, Limit: 1, Consistency: client.AllowStale, MinPosition: s.Position}
	first, err := readOne(ctx, c, fresh)
	if event.CodeOf(err) == event.CodeNotFound {
		return showEmptyStream(a, s)
	}
	if err != nil {
		return err
	}
	fresh.Reverse, fresh.To = true, s.Position // a rule of retention may have ended the last one alone
	last, err := readOne(ctx, c, fresh)
	if err != nil {
		return err
	}
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			streamInfo
			FirstRevision event.Revision  `json:"first_revision,string"`
			First         json.RawMessage `json:"first"`
			Last          json.RawMessage `json:"last"`
		}{streamInfo(s), first.Revision, first.AppendJSON(nil), last.AppendJSON(nil)})
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "stream\t%s\n", explain.Printable(s.Name))
	fmt.Fprintf(table, "revision\t%d\n", s.Revision)
	fmt.Fprintf(table, "position\t%d\n", s.Position)
	fmt.Fprintf(table, "first revision\t%d\n", first.Revision)
	fmt.Fprintf(table, "first\t%s\n", output.AppendEventLine(nil, &first))
	fmt.Fprintf(table, "last\t%s\n", output.AppendEventLine(nil, &last))
	return output.WrapWrite(table.Flush())
}

// showEmptyStream shows a stream of which retention and purges have left nothing:
// the first revision to come is one after its last.
func showEmptyStream(a *app.App, s client.Stream) error {
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			streamInfo
			FirstRevision event.Revision `json:"first_revision,string"`
		}{streamInfo(s), s.Revision + 1})
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "stream\t%s\n", explain.Printable(s.Name))
	fmt.Fprintf(table, "revision\t%d\n", s.Revision)
	fmt.Fprintf(table, "position\t%d\n", s.Position)
	fmt.Fprintf(table, "first revision\t%d (no event is left)\n", s.Revision+1)
	return output.WrapWrite(table.Flush())
}

func readOne(ctx context.Context, c *client.Client, q client.Query) (event.Recorded, error) {
	for e, err := range c.Read(ctx, q) {
		return e, err
	}
	return event.Recorded{}, event.Errorf(event.CodeNotFound, "stream %q has no event", q.Stream)
}
