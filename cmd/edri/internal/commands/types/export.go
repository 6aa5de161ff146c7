package types

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

func exportCommand(a *app.App) *cobra.Command {
	var set string
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Export a set of event types as AsyncAPI 3.0",
		Long: `Print a set of event types as an AsyncAPI 3.0 document, for generators of documentation
and code. The format is YAML, or JSON with --output json. edri numbers the changes to
event types. The document's version is the number of the latest change that added or
updated a type of this set.`,
		Example: `  edri types export >asyncapi.yaml
  edri types export --set shop -o json`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				types, sets, err := c.EventTypes(ctx)
				if err != nil {
					return err
				}
				chosen, err := chooseSet(sets, set)
				if err != nil {
					return err
				}
				return exportTypes(a, chosen, types)
			})
		}),
	}
	cmd.Flags().StringVar(&set, "set", "", "the set to export; required if there are several")
	return cmd
}

// chooseSet returns the set of a name, or the only one for "".
func chooseSet(sets []client.TypeSet, name string) (client.TypeSet, error) {
	var names []string
	for _, s := range sets {
		if s.Name == name || name == "" && len(sets) == 1 {
			return s, nil
		}
		names = append(names, s.Name)
	}
	switch {
	case name != "":
		return client.TypeSet{}, event.Errorf(event.CodeNotFound, "there is no set %q of event types", name)
	case len(sets) == 0:
		return client.TypeSet{}, event.Errorf(event.CodeNotFound, "there are no event types")
	}
	return client.TypeSet{}, cli.Usagef("there are several sets, choose one with --set: %s", strings.Join(names, ", "))
}

func exportTypes(a *app.App, set client.TypeSet, types []client.EventType) error {
	types = slices.DeleteFunc(types, func(t client.EventType) bool { return t.Set != set.Name })
	file, err := typesFile(set, types)
	if err != nil {
		return err
	}
	number := uint64(0)
	for _, t := range types {
		number = max(number, t.Number)
	}
	version := strconv.FormatUint(number, 10)
	if a.Output != output.Text {
		document, err := file.AsyncAPIJSON(version)
		if err != nil {
			return err
		}
		return a.WriteJSON(json.RawMessage(document))
	}
	document, err := file.AsyncAPI(version)
	if err != nil {
		return err
	}
	_, err = a.Stdout.Write(document)
	return output.WrapWrite(err)
}
