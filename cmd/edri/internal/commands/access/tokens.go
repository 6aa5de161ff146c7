package access

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// TokensCommand returns the command `edri tokens`.
func TokensCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "tokens", Short: "Create, list and delete access tokens"}
	a.Group(cmd)
	cmd.AddCommand(tokensCreateCommand(a), tokensListCommand(a), tokensRemoveCommand(a))
	return cmd
}

func tokensCreateCommand(a *app.App) *cobra.Command {
	var life time.Duration
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a token and print it",
		Long: `Create a token and print it. You cannot show it again, because the cluster keeps only
its hash.

A caller with this token is the principal token/NAME. Give it permissions with
'edri roles bind'. Several tokens may share a name. To rotate a token, create a new one,
give it to your programs, then delete the old one.`,
		Example: `  edri tokens create billing > billing.token
  edri tokens create billing --expires-in 90d`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error { return createToken(ctx, a, args[0], life) }),
	}
	flagvalue.DurationVar(cmd.Flags(), &life, "expires-in", 0, "how long the token is valid; default until it is deleted")
	return cmd
}

func createToken(ctx context.Context, a *app.App, name string, life time.Duration) error {
	if life < 0 {
		return cli.Usagef("--expires-in %s: must be more than 0", event.FormatDays(life))
	}
	var ends time.Time
	if life > 0 {
		ends = time.Now().Add(life)
	}
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		token, err := c.CreateToken(ctx, name, ends)
		if err != nil {
			return err
		}
		return a.WriteDone(map[string]string{"principal": "token/" + name, "token": token}, "%s", token)
	})
}

func tokensListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Short:   "List the tokens, without their secrets",
		Example: `  edri tokens ls`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithAccess(ctx, func(_ context.Context, _ *client.Client, list client.AccessList) error {
				return writeTokens(a, list.Tokens)
			})
		}),
	}
}

func writeTokens(a *app.App, tokens []client.TokenInfo) error {
	type shown struct {
		ID   string     `json:"id"`
		Name string     `json:"name"`
		Made time.Time  `json:"made"`
		Ends *time.Time `json:"ends,omitempty"`
	}
	all := make([]shown, len(tokens))
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "ID\tMADE\tENDS\tNAME")
	for i, t := range tokens {
		all[i] = shown{ID: t.ID, Name: t.Name, Made: t.Made}
		ends := "never"
		if !t.Ends.IsZero() {
			all[i].Ends, ends = &t.Ends, explain.Time(t.Ends)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", t.ID, explain.Time(t.Made), ends, explain.Printable(t.Name))
	}
	if a.Output != output.Text {
		return a.WriteJSON(all)
	}
	return output.WrapWrite(table.Flush())
}

func tokensRemoveCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "rm ID...",
		Short: "Delete tokens by the ids that ls shows",
		Long: `Delete tokens by the ids that 'edri tokens ls' shows. You can also pass the token itself
instead of its id, for example to delete a leaked token.`,
		Example: `  edri tokens rm "$(cat leaked.token)"`,
		Args:    cobra.MinimumNArgs(1),
		RunE: a.Action(func(ctx context.Context, ids []string) error {
			return a.WithAccess(ctx, func(ctx context.Context, c *client.Client, list client.AccessList) error {
				for _, id := range ids {
					if err := removeToken(ctx, a, c, list.Tokens, id); err != nil {
						return err
					}
				}
				return nil
			})
		}),
	}
}

func removeToken(ctx context.Context, a *app.App, c *client.Client, tokens []client.TokenInfo, id string) error {
	if strings.HasPrefix(id, "edri_") {
		hash := sha256.Sum256([]byte(strings.TrimSpace(id)))
		id = hex.EncodeToString(hash[:4])
	}
	found := event.Errorf(event.CodeNotFound, "token %q does not exist: 'edri tokens ls' shows the ids", id)
	for _, t := range tokens {
		if t.ID != id {
			continue
		}
		if err := c.DeleteToken(ctx, t); err != nil {
			return err
		}
		found = nil
		if err := a.WriteDeleted("token", id); err != nil {
			return err
		}
	}
	if found != nil {
		return found
	}
	return nil
}
