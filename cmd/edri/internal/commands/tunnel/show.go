package tunnel

import (
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

func listCommand(a *app.App) *cobra.Command {
	var all bool
	var typ string
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List open tunnels",
		Long: `List tunnels, the oldest first. A tunnel's ID is the position of its opening event.

  STATE    waiting for a handler, attached to one, or ended
  ATTEMPT  the number of handlers that have had the tunnel`,
		Example: `  edri tunnel ls --all --type chat.session`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return app.WriteList(ctx, a, limit,
				func(ctx context.Context, c *client.Client) iter.Seq2[client.TunnelInfo, error] {
					return app.Only(c.Tunnels(ctx, all), func(t client.TunnelInfo) bool { return typ == "" || t.Type == typ })
				},
				fmt.Sprintf("%10s  %-4s  %-8s  %7s  %-24s  %s", "ID", "KIND", "STATE", "ATTEMPT", "OPENED", "TYPE"),
				func(b []byte, t client.TunnelInfo) []byte {
					return fmt.Appendf(b, "%10d  %-4s  %-8s  %7d  %-24s  %s", t.ID, explain.TunnelKind(t), t.State, t.Attempt, explain.Time(t.Opened), explain.Printable(t.Type))
				},
				func(t client.TunnelInfo) any { return newTunnelJSON(t) },
			)
		}),
	}
	cmd.Flags().BoolVar(&all, "all", false, "also list the tunnels that ended in the last hour")
	flagvalue.SelectVar(cmd.Flags(), &typ, "type", "only tunnels of this type")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func showCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "show ID",
		Short: "Show a tunnel's handler, progress and outcome",
		Long: `Show a tunnel that is open, or that ended within the last hour. Message counts are
available only for tunnels that store their messages (kept tunnels). The value "read" is a
message number: if another handler takes over, it gets only the caller's messages after
that number.`,
		Example: `  edri tunnel show 42`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			id, err := tunnelID(args[0])
			if err != nil {
				return err
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				t, err := c.TunnelInfo(ctx, id)
				if err != nil {
					return err
				}
				if a.Output != output.Text {
					return a.WriteJSON(newTunnelJSON(t))
				}
				return writeTunnel(a, t)
			})
		}),
	}
}

func writeTunnel(a *app.App, t client.TunnelInfo) error {
	table := output.NewTable(a.Stdout)
	row := output.RowWriter(table)
	row("id", t.ID)
	row("type", t.Type)
	row("kind", explain.TunnelKind(t))
	row("stream", t.Stream)
	row("state", t.State)
	row("subscription", t.Subscription)
	row("member", t.Member)
	row("attempt", t.Attempt)
	row("last failure", t.Reason)
	row("opened", explain.Time(t.Opened))
	if !t.Ended.IsZero() {
		row("ended", explain.Time(t.Ended))
	}
	if t.Kept {
		row("input", explain.DirectionText(t.In))
		row("read", t.Read)
		row("output", explain.DirectionText(t.Out))
	}
	if t.Err != nil {
		row("error", t.Err)
	}
	return output.WrapWrite(table.Flush())
}

// tunnelJSON is a tunnel as JSON.
type tunnelJSON struct {
	ID           event.Position `json:"id,string"`
	Type         string         `json:"type"`
	Kept         bool           `json:"kept"`
	Stream       string         `json:"stream"`
	State        string         `json:"state"`
	Subscription string         `json:"subscription,omitempty"`
	Member       string         `json:"member,omitempty"`
	Attempt      int            `json:"attempt"`
	LastFailure  string         `json:"last_failure,omitempty"`
	Opened       time.Time      `json:"opened"`
	Ended        time.Time      `json:"ended,omitzero"`
	Input        *directionJSON `json:"input,omitempty"`
	Read         *uint64        `json:"read,omitempty"`
	Output       *directionJSON `json:"output,omitempty"`
	Error        string         `json:"error,omitempty"`
}

type directionJSON struct {
	Frames uint64 `json:"frames"`
	Bytes  uint64 `json:"bytes"`
	Closed bool   `json:"closed"`
}

func newTunnelJSON(t client.TunnelInfo) tunnelJSON {
	j := tunnelJSON{
		ID: t.ID, Type: t.Type, Kept: t.Kept, Stream: t.Stream, State: t.State, Subscription: t.Subscription,
		Member: t.Member, Attempt: t.Attempt, LastFailure: t.Reason, Opened: t.Opened.UTC(), Ended: t.Ended.UTC(),
	}
	if t.Kept {
		j.Input, j.Output = &directionJSON{t.In.Frames, t.In.Bytes, t.In.Closed}, &directionJSON{t.Out.Frames, t.Out.Bytes, t.Out.Closed}
		j.Read = &t.Read
	}
	if t.Err != nil {
		j.Error = t.Err.Error()
	}
	return j
}
