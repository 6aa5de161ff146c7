package access

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/textfile"
	"github.com/edri-io/edri/server/explain"
)

// RolesCommand returns the command `edri roles`.
func RolesCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "roles", Short: "Manage roles and permissions (role-based access control, RBAC)"}
	a.Group(cmd)
	cmd.AddCommand(rolesApplyCommand(a), rolesListCommand(a), rolesShowCommand(a), rolesRemoveCommand(a),
		rolesBindCommand(a), rolesUnbindCommand(a))
	return cmd
}

// rolesFile is a file of roles: each has grants, which name verbs under may, and names of objects
// under their kind, and perhaps a limit.
type rolesFile struct {
	Roles map[string][]roleEntry `yaml:"roles"`
}

// roleEntry is a grant, or the limit of a role.
type roleEntry struct {
	May   []string            `yaml:"may"`
	Limit map[string]string   `yaml:"limit"`
	Names map[string][]string `yaml:",inline"`
}

const mayField, limitField = "may", "limit"

func (f rolesFile) list() ([]client.Role, error) {
	var roles []client.Role
	for _, name := range slices.Sorted(maps.Keys(f.Roles)) {
		r := client.Role{Name: name}
		for _, e := range f.Roles[name] {
			switch {
			case e.Limit == nil:
				r.Grants = append(r.Grants, client.Grant{May: e.May, Names: e.Names})
			case len(e.May) > 0 || len(e.Names) > 0 || r.Limit != client.RoleLimit{}:
				return nil, fmt.Errorf("role %q: limit must be a separate list entry, and may appear only once", name)
			default:
				var err error
				if r.Limit, err = parseLimit(e.Limit); err != nil {
					return nil, fmt.Errorf("role %q: %w", name, err)
				}
			}
		}
		roles = append(roles, r)
	}
	return roles, nil
}

// aSecond ends the numbers of a limit.
const aSecond = "/s"

func parseLimit(from map[string]string) (l client.RoleLimit, err error) {
	for name, text := range from {
		number, ok := strings.CutSuffix(text, aSecond)
		var n int64
		switch name {
		case "requests":
			n, err = strconv.ParseInt(number, 10, 64)
			l.Requests = uint64(n)
		case "bytes":
			n, err = event.ParseSize(number)
			l.Bytes = uint64(n)
		default:
			return l, fmt.Errorf("unknown limit %q: use requests or bytes", name)
		}
		if !ok || err != nil || n <= 0 {
			return l, fmt.Errorf("limit of %s: %q is not a rate such as 100/s, or 10MiB/s for bytes", name, text)
		}
	}
	if l == (client.RoleLimit{}) {
		return l, errors.New("limit: give requests, bytes or both")
	}
	return l, nil
}

// limitOf writes a limit as parseLimit reads it; nil: there is none.
func limitOf(l client.RoleLimit) map[string]string {
	if l == (client.RoleLimit{}) {
		return nil
	}
	texts := map[string]string{}
	if l.Requests > 0 {
		texts["requests"] = strconv.FormatUint(l.Requests, 10) + aSecond
	}
	if l.Bytes > 0 {
		texts["bytes"] = event.FormatSize(int64(l.Bytes)) + aSecond
	}
	return texts
}

func rolesApplyCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "apply FILE",
		Short: "Create or update roles from a file",
		Long: `Create or update the roles that a YAML file defines. If FILE is "-", the command reads
standard input. Other roles stay unchanged.

    roles:
      billing:
        - {may: [append, read], streams: [invoices/*], sources: [/billing]}
        - {may: [consume], subscriptions: [billing]}
        - {may: [read, write], keys: [prices/*]}
        - {may: [work, start, signal], workflows: [fulfil]}
        - limit: {requests: 100/s, bytes: 10MiB/s}

Each entry with "may" grants permissions on the listed names. A name that ends in *
matches every name with that prefix, and any other name must match exactly. An operation
is denied unless an entry allows it. All callers with the role share its rate limit, but
each node applies the limit only to the requests that it receives.

If a caller has several roles, the rate limits of all these roles apply. The limits of the
principal "anonymous" apply only to callers without a role of their own. In a streaming
call, each message and each commit counts as a request. Above the limit, the node slows
the call down. The limit on bytes covers both requests and responses. A single request
that exceeds the byte rate is still accepted, but later requests are delayed to keep the
average rate within the limit. Requests for a node's status do not count towards the
limits, since clients use them to find the leader.`,
		Example: `  edri roles apply roles.yaml
  edri roles show billing | edri roles apply - --server https://other:7420`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error { return applyRoles(ctx, a, args[0]) }),
	}
}

func applyRoles(ctx context.Context, a *app.App, path string) error {
	text, err := payload.ReadInput(a, "roles", path)
	if err != nil {
		return err
	}
	if text, err = textfile.Decode(text); err != nil {
		return cli.Usagef("roles in %s: %w", path, err)
	}
	var file rolesFile
	if err := yaml.Load(text, &file, yaml.WithKnownFields()); err != nil {
		return cli.Usagef("roles in %s: %w", path, err)
	}
	if len(file.Roles) == 0 {
		return cli.Usagef("%s defines no roles", path)
	}
	roles, err := file.list()
	if err != nil {
		return cli.Usagef("roles in %s: %w", path, err)
	}
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		for _, r := range roles {
			if err := c.SetRole(ctx, r); err != nil {
				return err
			}
			if err := a.WriteDone(map[string]string{"name": r.Name}, "role %s is set", explain.Printable(r.Name)); err != nil {
				return err
			}
		}
		return nil
	})
}

func rolesListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Short:   "List the roles and who has them",
		Example: `  edri roles ls`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithAccess(ctx, func(_ context.Context, _ *client.Client, list client.AccessList) error {
				return writeRoles(a, list)
			})
		}),
	}
}

func writeRoles(a *app.App, list client.AccessList) error {
	type shown struct {
		Name       string   `json:"name"`
		ReadyMade  bool     `json:"ready_made"`
		Principals []string `json:"principals"`
	}
	table := output.NewTable(a.Stdout)
	var all []shown
	fmt.Fprintln(table, "ROLE\tPRINCIPALS")
	for _, r := range list.Roles {
		s := shown{r.Name, r.ReadyMade, []string{}}
		var named []string
		for _, principal := range slices.Sorted(maps.Keys(list.Bindings)) {
			if slices.Contains(list.Bindings[principal], r.Name) {
				s.Principals = append(s.Principals, principal)
				named = append(named, explain.NamedPrincipal(principal, findPerson(list, principal).Name))
			}
		}
		all = append(all, s)
		fmt.Fprintf(table, "%s\t%s\n", explain.Printable(r.Name), explain.Printable(strings.Join(named, ", ")))
	}
	if a.Output != output.Text {
		return a.WriteJSON(all)
	}
	return output.WrapWrite(table.Flush())
}

func rolesShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "show NAME",
		Short:   "Print a role in the format of 'edri roles apply'",
		Example: `  edri roles show writer`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithAccess(ctx, func(ctx context.Context, c *client.Client, list client.AccessList) error {
				i := slices.IndexFunc(list.Roles, func(r client.Role) bool { return r.Name == args[0] })
				if i < 0 {
					return event.Errorf(event.CodeNotFound, "role %q does not exist", args[0])
				}
				return writeRole(a, list.Roles[i])
			})
		}),
	}
}

func writeRole(a *app.App, r client.Role) error {
	var entries []map[string]any
	var text strings.Builder
	fmt.Fprintf(&text, "roles:\n  %s:", quoted(r.Name))
	for _, g := range r.Grants {
		entry := map[string]any{mayField: g.May}
		fmt.Fprintf(&text, "\n    - {may: %s", quoted(g.May))
		for _, object := range slices.Sorted(maps.Keys(g.Names)) {
			entry[object] = g.Names[object]
			fmt.Fprintf(&text, ", %s: %s", object, quoted(g.Names[object]))
		}
		text.WriteString("}")
		entries = append(entries, entry)
	}
	if limit := limitOf(r.Limit); limit != nil {
		entries = append(entries, map[string]any{limitField: limit})
		fmt.Fprintf(&text, "\n    - limit: %s", quoted(limit))
	}
	if len(entries) == 0 {
		text.WriteString(" []")
		entries = []map[string]any{}
	}
	return a.WriteDone(map[string]any{"roles": map[string]any{r.Name: entries}}, "%s", text.String())
}

// quoted writes a text, or a list or map of texts, as JSON, which is YAML too.
func quoted(v any) string {
	b, _ := json.Marshal(v) // texts do not fail
	return string(b)
}

func rolesRemoveCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "rm NAME...",
		Short:   "Delete roles; a role must not be bound to any principal",
		Example: `  edri roles rm billing`,
		Args:    cobra.MinimumNArgs(1),
		RunE: a.Action(func(ctx context.Context, names []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				for _, name := range names {
					if err := c.DeleteRole(ctx, name); err != nil {
						return err
					}
					if err := a.WriteDeleted("role", name); err != nil {
						return err
					}
				}
				return nil
			})
		}),
	}
}

func rolesBindCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "bind PRINCIPAL ROLE",
		Short: "Give a role to a principal",
		Long: `Give a role to a principal. A principal is a caller, named after its credential:

  token/NAME   a token from 'edri tokens create'
  client/NAME  a certificate from 'edri certs client'
  cert/NAME    a certificate from another authority
  oidc/NAME    an OpenID login
  group/NAME   all members of a group of the OpenID provider; nodes need oidc-groups-claim
  anonymous    no credential; all other callers also have its roles

At a terminal, the command asks before it gives a role to anonymous.`,
		Example: `  edri roles bind token/billing billing
  edri roles bind client/ann operator`,
		Args: cobra.ExactArgs(2),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if args[0] == anonymous && !confirmsAnonymous(a) {
				return errors.New("the role was not given")
			}
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.BindRole(ctx, args[0], args[1]); err != nil {
					return err
				}
				return a.WriteDone(map[string]string{"principal": args[0], "role": args[1]}, "%s has role %s", explain.Printable(args[0]), explain.Printable(args[1]))
			})
		}),
	}
}

const anonymous = "anonymous"

// confirmsAnonymous asks a person who sits at a terminal. A script has said what it means.
func confirmsAnonymous(a *app.App) bool {
	if !output.OnTerminal(a.Stdin) {
		return true
	}
	fmt.Fprintf(a.Stderr, "%s\nType %s to confirm: ", explain.AnonymousRole, anonymous)
	var answer string
	_, _ = fmt.Fscanln(a.Stdin, &answer) // no answer means no
	return answer == anonymous
}

func rolesUnbindCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "unbind PRINCIPAL ROLE",
		Short: "Take a role from a principal",
		Long: `Take a role from a principal. After the command returns, no node commits a change for
which the principal needed that role.`,
		Example: `  edri roles unbind anonymous admin`,
		Args:    cobra.ExactArgs(2),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if err := c.UnbindRole(ctx, args[0], args[1]); err != nil {
					return err
				}
				warnOfGroups(ctx, a, c, args[0])
				return a.WriteDone(map[string]string{"principal": args[0], "role": args[1]}, "%s no longer has role %s", explain.Printable(args[0]), explain.Printable(args[1]))
			})
		}),
	}
}
