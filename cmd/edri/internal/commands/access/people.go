package access

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// PeopleCommand returns the command `edri people`.
func PeopleCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "people", Short: "List the users of single sign-on, and lock them out"}
	a.Group(cmd)
	cmd.AddCommand(peopleListCommand(a), peopleLockCommand(a), peopleUnlockCommand(a))
	return cmd
}

// personJSON is a client.Person as JSON.
type personJSON struct {
	Principal string   `json:"principal"`
	Name      string   `json:"name"`
	Groups    []string `json:"groups"`
	Locked    bool     `json:"locked"`
}

func newPersonJSON(p client.Person) *personJSON {
	return &personJSON{Principal: p.Principal, Name: p.Name, Groups: append([]string{}, p.Groups...), Locked: p.Locked}
}

// findPerson returns the zero Person if the cluster does not know the principal.
func findPerson(list client.AccessList, principal string) client.Person {
	for _, p := range list.People {
		if p.Principal == principal {
			return p
		}
	}
	return client.Person{}
}

func peopleListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Short:   "List people with the names and groups from their newest tokens",
		Example: `  edri people ls`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithAccess(ctx, func(_ context.Context, _ *client.Client, list client.AccessList) error {
				return writePeople(a, list.People)
			})
		}),
	}
}

func writePeople(a *app.App, people []client.Person) error {
	if a.Output != output.Text {
		all := []*personJSON{}
		for _, p := range people {
			all = append(all, newPersonJSON(p))
		}
		return a.WriteJSON(all)
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "PRINCIPAL\tSTATE\tNAME\tGROUPS")
	for _, p := range people {
		state := "active"
		if p.Locked {
			state = "locked"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", explain.Printable(p.Principal), state, explain.Printable(p.Name), explain.Printable(strings.Join(p.Groups, ", ")))
	}
	return output.WrapWrite(table.Flush())
}

func peopleLockCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "lock PRINCIPAL",
		Short: "Lock a person out immediately",
		Long: `Take all permissions from a person, whatever their roles, groups and OpenID tokens are. The push
subscriptions and links that act with this person's permissions stop too. API tokens that the person
has created stay valid; delete them with 'edri tokens rm'.`,
		Example: `  edri people lock oidc/248289761001`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				list, listErr := c.Access(ctx) // only for the warnings; the caller may lack the permission
				if err := c.LockPerson(ctx, args[0]); err != nil {
					return err
				}
				if listErr == nil && findPerson(list, args[0]).Principal == "" {
					fmt.Fprintf(a.Stderr, "warning: no login of %s is recorded; check the principal with 'edri people ls'\n", explain.Printable(args[0]))
				}
				if err := cmp.Or(listErr, warnOfTokens(ctx, a, c, args[0], list.Tokens)); err != nil {
					fmt.Fprintf(a.Stderr, "warning: cannot look for API tokens that %s has created: %v\n", explain.Printable(args[0]), err)
				}
				return a.WriteDone(map[string]string{"principal": args[0]}, "%s is locked out", explain.Printable(args[0]))
			})
		}),
	}
}

func peopleUnlockCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "unlock PRINCIPAL",
		Short:   "Give a locked-out person their permissions back",
		Example: `  edri people unlock oidc/248289761001`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.UnlockPerson(ctx, args[0]); err != nil {
					return err
				}
				return a.WriteDone(map[string]string{"principal": args[0]}, "%s is no longer locked out", explain.Printable(args[0]))
			})
		}),
	}
}

// warnOfGroups tells an administrator who has unbound a person's role that groups still give the person roles.
func warnOfGroups(ctx context.Context, a *app.App, c *client.Client, principal string) {
	if !strings.HasPrefix(principal, "oidc/") {
		return
	}
	list, _ := c.Access(ctx) // without the list there is no warning
	for _, group := range findPerson(list, principal).Groups {
		if len(list.Bindings["group/"+group]) > 0 {
			fmt.Fprintf(a.Stderr, "warning: %s keeps the roles of group/%s; see 'edri people lock'\n", explain.Printable(principal), explain.Printable(group))
		}
	}
}

// warnOfTokens names the existing tokens that a person has created, as far as the caller sees them in the audit stream.
func warnOfTokens(ctx context.Context, a *app.App, c *client.Client, principal string, existing []client.TokenInfo) error {
	for e, err := range c.Read(ctx, client.Query{Stream: event.AuditStream, Type: "edri.token.created", Actor: principal}) {
		if event.CodeOf(err) == event.CodeDenied {
			break
		}
		var created struct{ Name, ID string }
		if err == nil {
			err = json.Unmarshal(e.Data, &created)
		}
		if err != nil {
			return err
		}
		if slices.ContainsFunc(existing, func(t client.TokenInfo) bool { return t.ID == created.ID }) {
			fmt.Fprintf(a.Stderr, "warning: the lock does not cover the API token %q, which %s has created; 'edri tokens rm %s' deletes it\n",
				created.Name, explain.Printable(principal), explain.Printable(created.ID))
		}
	}
	return nil
}
