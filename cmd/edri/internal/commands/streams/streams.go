package streams

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/priorwrites"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri streams`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "streams", Short: "List, show and purge streams"}
	a.Group(cmd)
	cmd.AddCommand(listCommand(a), showCommand(a), purgeCommand(a))
	return cmd
}

// streamInfo is a stream as JSON.
type streamInfo struct {
	Name     string         `json:"name"`
	Revision event.Revision `json:"revision,string"`
	Position event.Position `json:"position,string"`
}

func listCommand(a *app.App) *cobra.Command {
	var prefix string
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List streams by name",
		Long: `List streams by name. Each row has the revision and position of the stream's last event,
and its name.`,
		Example: `  edri streams ls --prefix order/`,
		Args:    cobra.NoArgs,
		RunE:    a.Action(func(ctx context.Context, _ []string) error { return listStreams(ctx, a, prefix, limit) }),
	}
	flagvalue.SelectVar(cmd.Flags(), &prefix, "prefix", "only names with this prefix")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func listStreams(ctx context.Context, a *app.App, prefix string, limit uint64) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	out := output.NewListWriter(a.Stdout, a.Output)
	for s, err := range c.Streams(priorwrites.Assume(ctx), prefix) {
		if err != nil {
			if out.Count > 0 {
				err = errors.Join(err, out.Close())
			}
			return err
		}
		if out.Count == 0 && a.Output == output.Text {
			out.Heading("%10s  %10s  %s", "REVISION", "POSITION", "STREAM")
		}
		err := out.Item(
			func(b []byte) ([]byte, error) {
				return fmt.Appendf(b, "%10d  %10d  %s", s.Revision, s.Position, explain.Printable(s.Name)), nil
			},
			func(b []byte) ([]byte, error) { return appendStreamJSON(b, s) },
		)
		if err != nil {
			return err
		}
		if limit > 0 && uint64(out.Count) == limit {
			break
		}
	}
	return out.Close()
}

func appendStreamJSON(b []byte, s client.Stream) ([]byte, error) {
	var buf bytes.Buffer
	encoder := json.NewEncoder(&buf)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(streamInfo(s)); err != nil {
		return b, fmt.Errorf("encode stream: %w", err)
	}
	return append(b, strings.TrimSuffix(buf.String(), "\n")...), nil
}
