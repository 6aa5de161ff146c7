package main

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// aliases are the second names of commands, in every group.
var aliases = map[string]string{"ls": "list", "show": "describe", "status": "describe"}

func addAlias(cmd *cobra.Command) {
	if alias, ok := aliases[cmd.Name()]; ok {
		cmd.Aliases = append(cmd.Aliases, alias)
	}
}

// walk calls visit for cmd and for every command below it.
func walk(cmd *cobra.Command, visit func(*cobra.Command)) {
	visit(cmd)
	for _, child := range cmd.Commands() {
		walk(child, visit)
	}
}

// needsChange refuses an update that has none of its own flags, but for those that only state a condition.
func needsChange(cmd *cobra.Command, conditions ...string) error {
	changes := false
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { changes = changes || f.Changed && !slices.Contains(conditions, f.Name) })
	if !changes {
		return usagef("nothing to change")
	}
	return nil
}
