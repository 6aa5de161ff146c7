package types

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/textfile"
	"github.com/edri-io/edri/schema/check"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri types`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "types", Short: "Register event types and the schemas of their data"}
	a.Group(cmd)
	cmd.AddCommand(applyCommand(a), checkCommand(a), listCommand(a), showCommand(a), exportCommand(a))
	return cmd
}

func applyCommand(a *app.App) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "Create or replace a set of event types from a file",
		Long: `Create or replace a set of event types from a YAML or JSON file. If FILE is "-", the
command reads standard input. Types of this set that are not in the file are deleted.
Other sets stay unchanged.

    set: shop
    types:
      order.placed: {data: {$ref: "#/schemas/Order"}}
      order.place:  {kind: request, data: {$ref: "#/schemas/Order"}, response: {type: object}}
    closed: [order.]
    schemas:
      Order: {type: object, required: [items], properties: {items: {type: array}}}

The cluster then refuses events whose data does not match the schema of their type. It
also refuses unregistered types that have a prefix listed in "closed".

A change is breaking if it could make the cluster refuse events that the old types
allowed. If the file contains a breaking change, nothing changes and the exit code is 4.
To apply it anyway, give a reason with --break. The history records the reason.`,
		Example: `  edri types apply types.yaml
  edri types apply types.yaml --break "orders without items are a mistake"`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return applyTypes(ctx, a, args[0], client.ApplyTypesOptions{Break: reason})
		}),
	}
	cmd.Flags().StringVar(&reason, "break", "", "allow breaking changes, and record this reason")
	return cmd
}

func checkCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE",
		Short: "Show how a file would change its set of event types",
		Long: `Show how 'edri types apply' would change a set of event types, without changing anything.
If FILE is "-", the command reads standard input. The exit code is 4 if events that were
accepted before would be refused.`,
		Example: `  edri types check types.yaml`,
		Args:    cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return applyTypes(ctx, a, args[0], client.ApplyTypesOptions{DryRun: true})
		}),
	}
}

// applyTypes applies a file, or checks it, and writes the differences. If they have breaks without a
// reason, the cluster has changed nothing.
func applyTypes(ctx context.Context, a *app.App, path string, o client.ApplyTypesOptions) error {
	file, err := payload.ReadInput(a, "event types", path)
	if err != nil {
		return err
	}
	o.Name = path
	if path == "-" {
		o.Name = "stdin"
	}
	if file, err = textfile.Decode(file); err != nil {
		return event.Errorf(event.CodeInvalid, "%s: %v", o.Name, err)
	}
	return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		differences, err := c.ApplyTypes(ctx, file, o)
		if event.CodeOf(err) == event.CodeCheckFailed && o.Break == "" {
			// The error names one break. A dry run has them all.
			o.DryRun = true
			differences, err = c.ApplyTypes(ctx, file, o)
		}
		if err != nil {
			return err
		}
		if err := writeDifferences(a, o.Name, differences); err != nil {
			return err
		}
		hasBreaks := func(d client.TypeDifference) bool { return len(d.Breaks) > 0 }
		if o.Break == "" && slices.ContainsFunc(differences, hasBreaks) {
			return event.Errorf(event.CodeCheckFailed, "nothing was changed: %s may refuse events that were accepted before; correct it, or give a reason with 'edri types apply --break'", o.Name)
		}
		return nil
	})
}

func writeDifferences(a *app.App, file string, differences []client.TypeDifference) error {
	type shown struct {
		Name   string   `json:"name"`
		Is     string   `json:"is"`
		Breaks []string `json:"breaks,omitempty"`
	}
	if a.Output != output.Text {
		all := []shown{}
		for _, d := range differences {
			all = append(all, shown(d))
		}
		return a.WriteJSON(all)
	}
	if len(differences) == 0 {
		_, err := fmt.Fprintf(a.Stdout, "the cluster has the types of %s already\n", explain.Printable(file))
		return output.WrapWrite(err)
	}
	for _, d := range differences {
		if _, err := fmt.Fprintf(a.Stdout, "%-7s  %s\n", d.Is, explain.Printable(d.Name)); err != nil {
			return output.WrapWrite(err)
		}
		for _, b := range d.Breaks {
			if _, err := fmt.Fprintf(a.Stdout, "         break: %s\n", explain.Printable(b)); err != nil {
				return output.WrapWrite(err)
			}
		}
	}
	return nil
}

func listCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "ls",
		Short: "List the event types and the closed prefixes",
		Long: `List the registered event types with their sets. A row PREFIX* of the kind "closed"
means that the cluster refuses unregistered types with that prefix.`,
		Example: `  edri types ls`,
		Args:    cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				types, sets, err := c.EventTypes(ctx)
				if err != nil {
					return err
				}
				return writeTypes(a, types, sets)
			})
		}),
	}
}

func writeTypes(a *app.App, types []client.EventType, sets []client.TypeSet) error {
	type shownType struct {
		Name string `json:"name"`
		Kind string `json:"kind"`
		Set  string `json:"set"`
	}
	type shownSet struct {
		Name   string   `json:"name"`
		Closed []string `json:"closed"`
	}
	all := struct {
		Types []shownType `json:"types"`
		Sets  []shownSet  `json:"sets"`
	}{[]shownType{}, []shownSet{}}
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "TYPE\tKIND\tSET")
	for _, t := range types {
		var s shownType
		if err := json.Unmarshal([]byte(t.Definition), &s); err != nil {
			return fmt.Errorf("read event type %q: %w", t.Name, err)
		}
		s.Set = t.Set
		all.Types = append(all.Types, s)
		fmt.Fprintf(table, "%s\t%s\t%s\n", explain.Printable(s.Name), explain.Printable(s.Kind), explain.Printable(s.Set))
	}
	rows := all.Types
	for _, set := range sets {
		all.Sets = append(all.Sets, shownSet{set.Name, append([]string{}, set.Closed...)})
		for _, prefix := range set.Closed {
			fmt.Fprintf(table, "%s*\tclosed\t%s\n", explain.Printable(prefix), explain.Printable(set.Name))
			rows = append(rows, shownType{prefix + "*", "closed", set.Name})
		}
	}
	if a.Output == output.JSONL {
		return a.WriteJSON(rows)
	}
	if a.Output != output.Text {
		return a.WriteJSON(all)
	}
	return output.WrapWrite(table.Flush())
}

func showCommand(a *app.App) *cobra.Command {
	var at string
	cmd := &cobra.Command{
		Use:   "show NAME",
		Short: "Show an event type with its schemas",
		Long: `Print an event type and its schemas in the format of a types file. The output has only
this type, so applying it would delete the other types of its set.`,
		Example: `  edri types show order.placed
  edri types show order.placed --at 42`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().StringVar(&at, "at", "", "show the type as it was when the event at this position was appended")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		var position event.Position
		if cmd.Flags().Changed("at") {
			var err error
			if position, err = flagvalue.ParsePosition("--at", at); err != nil {
				return err
			}
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			t, err := c.EventType(ctx, args[0], position)
			if err != nil {
				return err
			}
			return writeType(a, t)
		})
	})
	return cmd
}

func writeType(a *app.App, t client.EventType) error {
	if a.Output != output.Text {
		return a.WriteJSON(struct {
			Name       string          `json:"name"`
			Set        string          `json:"set"`
			Definition json.RawMessage `json:"definition"`
		}{t.Name, t.Set, json.RawMessage(t.Definition)})
	}
	file, err := typesFile(client.TypeSet{Name: t.Set}, []client.EventType{t})
	if err != nil {
		return err
	}
	text, err := file.YAML()
	if err != nil {
		return err
	}
	_, err = a.Stdout.Write(text)
	return output.WrapWrite(err)
}

// typesFile returns the file of a set, with those of the types that belong to it.
func typesFile(set client.TypeSet, types []client.EventType) (*check.File, error) {
	f := &check.File{Set: set.Name, Closed: set.Closed}
	for _, t := range types {
		if t.Set != set.Name {
			continue
		}
		is, err := check.Decode([]byte(t.Definition))
		if err != nil {
			return nil, fmt.Errorf("read event type %q: %w", t.Name, err)
		}
		f.Types = append(f.Types, is)
	}
	return f, nil
}
