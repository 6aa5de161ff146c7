package events

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// AuditCommand returns the command `edri audit`.
func AuditCommand(a *app.App) *cobra.Command {
	var f filterFlags
	var reverse bool
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "Show who changed the cluster, and which risks they accepted",
		Long: `Show the audit log, oldest first. Each line has an event's position and time, the principal
that acted, the event's type, and all its data. A dash in place of the principal means an
anonymous caller, or the cluster itself.

The log is the stream edri/audit, so 'edri events' can follow and export it too.`,
		Example: `  edri audit --since 1d
  edri audit --actor token/ann --reverse --limit 10
  edri audit --type edri.control.risks_accepted`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			q, err := f.parse()
			if err != nil {
				return err
			}
			if err := a.WithClient(ctx, checkAuditRight); err != nil {
				return err
			}
			q.Stream = event.AuditStream
			q.Reverse = reverse
			return query(ctx, a, q, writeAuditEvent)
		}),
	}
	filters := pflag.NewFlagSet("filters", pflag.ContinueOnError)
	f.register(filters)
	for _, name := range []string{"actor", "type", "type-prefix", "where", "since", "until", "limit", "cursor", "consistency"} {
		cmd.Flags().AddFlag(filters.Lookup(name))
	}
	cmd.Flags().BoolVar(&reverse, "reverse", false, "newest first")
	return cmd
}

// checkAuditRight refuses a caller who may not read the log. A query would show that caller an empty log.
func checkAuditRight(ctx context.Context, c *client.Client) error {
	user, err := explain.WhoAmI(ctx, c)
	if err != nil {
		return err
	}
	if !user.May("read", "streams", event.AuditStream) {
		return event.Errorf(event.CodeDenied, "%s may not read the stream %s; ask an administrator", user.Principal, event.AuditStream)
	}
	return nil
}

func writeAuditEvent(out *output.ListWriter, e *event.Recorded) error {
	return out.Item(
		func(b []byte) ([]byte, error) {
			actor, data := cmp.Or(e.Actor, "-"), cmp.Or(string(e.Data), "-")
			return fmt.Appendf(b, "%d  %s  %-16s  %-28s  %s", e.Position, explain.Time(e.Stamp),
				explain.Printable(actor), explain.Printable(e.Type), explain.Printable(data)), nil
		},
		func(b []byte) ([]byte, error) { return e.AppendJSON(b), nil },
	)
}
