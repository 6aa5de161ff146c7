package access

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

// WhoAmICommand returns the command `edri whoami`.
func WhoAmICommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "whoami",
		Short: "Show who you are to the cluster, and what you may do",
		Long: `Show the principal that your token or certificate stands for, its roles and its permissions.
The list includes the roles of the principal "anonymous", which every caller has.`,
		Example: `  edri whoami
  edri whoami --context production --output json`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				identity, err := c.Identity(ctx)
				if err != nil {
					return err
				}
				return writeIdentity(a, identity)
			})
		}),
	}
}

// identityJSON is an identity as JSON. Its grants have the form of a file of roles.
type identityJSON struct {
	Principal  string                `json:"principal"`
	Roles      []string              `json:"roles"`
	Everything bool                  `json:"everything"`
	Grants     []map[string][]string `json:"grants"`
	Person     *personJSON           `json:"person,omitempty"`
}

func writeIdentity(a *app.App, id client.Identity) error {
	j := identityJSON{id.Principal, append([]string{}, id.Roles...), id.Everything, []map[string][]string{}, nil}
	if id.Person.Principal != "" {
		j.Person = newPersonJSON(id.Person)
	}
	var may []string
	for _, g := range id.Grants {
		grant := map[string][]string{mayField: g.May}
		var names []string
		for _, object := range slices.Sorted(maps.Keys(g.Names)) {
			grant[object] = g.Names[object]
			names = append(names, object+" "+strings.Join(g.Names[object], " "))
		}
		j.Grants, may = append(j.Grants, grant), append(may, strings.Join(g.May, ", ")+": "+strings.Join(names, ", "))
	}
	switch {
	case a.Output != output.Text:
		return a.WriteJSON(j)
	case id.Everything:
		may = []string{"everything"}
	case id.Person.Locked:
		may = []string{"nothing; an administrator has locked you out"}
	case len(may) == 0:
		may = []string{fmt.Sprintf("nothing; an administrator gives you a role with '%s'", shell.Edri("roles bind", id.Principal, "ROLE"))}
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "principal\t%s\nroles\t%s\n", explain.Printable(id.Principal), explain.Printable(cmp.Or(strings.Join(id.Roles, ", "), "none")))
	if j.Person != nil {
		fmt.Fprintf(table, "name\t%s\n", explain.Printable(cmp.Or(j.Person.Name, "unknown")))
		fmt.Fprintf(table, "groups\t%s\n", explain.Printable(cmp.Or(strings.Join(j.Person.Groups, ", "), "none")))
	}
	for i, line := range may {
		fmt.Fprintf(table, "%s\t%s\n", []string{"may", ""}[min(i, 1)], explain.Printable(line))
	}
	return output.WrapWrite(table.Flush())
}
