package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
)

func (a *app) peopleCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "people", Short: "List the users of single sign-on, and lock them out"}
	a.group(cmd)
	cmd.AddCommand(a.peopleListCommand(), a.peopleLockCommand(), a.peopleUnlockCommand())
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

func (a *app) peopleListCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Short:   "List people with the names and groups from their newest tokens",
		Example: `  edri people ls`,
		Args:    cobra.NoArgs,
		RunE: a.does(func(ctx context.Context, _ []string) error {
			return a.withAccess(ctx, func(_ context.Context, _ *client.Client, list client.AccessList) error {
				return a.writePeople(list.People)
			})
		}),
	}
}

func (a *app) writePeople(people []client.Person) error {
	if a.output != outputText {
		all := []*personJSON{}
		for _, p := range people {
			all = append(all, newPersonJSON(p))
		}
		return a.writeJSON(all)
	}
	table := newTable(a.stdout)
	fmt.Fprintln(table, "PRINCIPAL\tSTATE\tNAME\tGROUPS")
	for _, p := range people {
		state := "active"
		if p.Locked {
			state = "locked"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", printable(p.Principal), state, printable(p.Name), printable(strings.Join(p.Groups, ", ")))
	}
	return wrapWrite(table.Flush())
}

func (a *app) peopleLockCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "lock PRINCIPAL",
		Short: "Lock a person out immediately",
		Long: `Take all permissions from a person, whatever their roles, groups and tokens are. The push
subscriptions and links that act with this person's permissions stop too.`,
		Example: `  edri people lock oidc/248289761001`,
		Args:    cobra.ExactArgs(1),
		RunE: a.does(func(ctx context.Context, args []string) error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				list, listErr := c.Access(ctx) // only for the warning; the caller may lack the permission
				if err := c.LockPerson(ctx, args[0]); err != nil {
					return err
				}
				if listErr == nil && findPerson(list, args[0]).Principal == "" {
					fmt.Fprintf(a.stderr, "warning: no login of %s is recorded; check the principal with 'edri people ls'\n", printable(args[0]))
				}
				return a.writeDone(map[string]string{"principal": args[0]}, "%s is locked out", printable(args[0]))
			})
		}),
	}
}

func (a *app) peopleUnlockCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "unlock PRINCIPAL",
		Short:   "Give a locked-out person their permissions back",
		Example: `  edri people unlock oidc/248289761001`,
		Args:    cobra.ExactArgs(1),
		RunE: a.does(func(ctx context.Context, args []string) error {
			return a.withClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.UnlockPerson(ctx, args[0]); err != nil {
					return err
				}
				return a.writeDone(map[string]string{"principal": args[0]}, "%s is no longer locked out", printable(args[0]))
			})
		}),
	}
}

// warnOfGroups tells an administrator who has unbound a person's role that groups still give the person roles.
func (a *app) warnOfGroups(ctx context.Context, c *client.Client, principal string) {
	if !strings.HasPrefix(principal, "oidc/") {
		return
	}
	list, _ := c.Access(ctx) // without the list there is no warning
	for _, group := range findPerson(list, principal).Groups {
		if len(list.Bindings["group/"+group]) > 0 {
			fmt.Fprintf(a.stderr, "warning: %s keeps the roles of group/%s; see 'edri people lock'\n", printable(principal), printable(group))
		}
	}
}
