package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func (a *app) tokensCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "tokens", Short: "Create, list and delete access tokens"}
	a.group(cmd)
	cmd.AddCommand(a.tokensCreateCommand(), a.tokensListCommand(), a.tokensRemoveCommand())
	return cmd
}

func (a *app) tokensCreateCommand() *cobra.Command {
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
		RunE: a.does(func(ctx context.Context, args []string) error { return a.createToken(ctx, args[0], life) }),
	}
	durationVar(cmd.Flags(), &life, "expires-in", 0, "how long the token is valid; default until it is deleted")
	return cmd
}

func (a *app) createToken(ctx context.Context, name string, life time.Duration) error {
	if life < 0 {
		return usagef("--expires-in %s: must be more than 0", event.FormatDays(life))
	}
	var ends time.Time
	if life > 0 {
		ends = time.Now().Add(life)
	}
	return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
		token, err := c.CreateToken(ctx, name, ends)
		if err != nil {
			return err
		}
		return a.writeDone(map[string]string{"principal": "token/" + name, "token": token}, "%s", token)
	})
}

func (a *app) tokensListCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Short:   "List the tokens, without their secrets",
		Example: `  edri tokens ls`,
		Args:    cobra.NoArgs,
		RunE: a.does(func(ctx context.Context, _ []string) error {
			return a.withAccess(ctx, func(_ context.Context, _ *client.Client, list client.AccessList) error {
				return a.writeTokens(list.Tokens)
			})
		}),
	}
}

func (a *app) writeTokens(tokens []client.TokenInfo) error {
	type shown struct {
		ID   string     `json:"id"`
		Name string     `json:"name"`
		Made time.Time  `json:"made"`
		Ends *time.Time `json:"ends,omitempty"`
	}
	all := make([]shown, len(tokens))
	table := newTable(a.stdout)
	fmt.Fprintln(table, "ID\tMADE\tENDS\tNAME")
	for i, t := range tokens {
		all[i] = shown{ID: t.ID, Name: t.Name, Made: t.Made}
		ends := "never"
		if !t.Ends.IsZero() {
			all[i].Ends, ends = &t.Ends, formatTime(t.Ends)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", t.ID, formatTime(t.Made), ends, printable(t.Name))
	}
	if a.output != outputText {
		return a.writeJSON(all)
	}
	return wrapWrite(table.Flush())
}

func (a *app) tokensRemoveCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "rm ID...",
		Short: "Delete tokens by the ids that ls shows",
		Long: `Delete tokens by the ids that 'edri tokens ls' shows. You can also pass the token itself
instead of its id, for example to delete a leaked token.`,
		Example: `  edri tokens rm "$(cat leaked.token)"`,
		Args:    cobra.MinimumNArgs(1),
		RunE: a.does(func(ctx context.Context, ids []string) error {
			return a.withAccess(ctx, func(ctx context.Context, c *client.Client, list client.AccessList) error {
				for _, id := range ids {
					if err := a.removeToken(ctx, c, list.Tokens, id); err != nil {
						return err
					}
				}
				return nil
			})
		}),
	}
}

func (a *app) removeToken(ctx context.Context, c *client.Client, tokens []client.TokenInfo, id string) error {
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
		if err := a.writeDeleted("token", id); err != nil {
			return err
		}
	}
	if found != nil {
		return found
	}
	return nil
}
