package main

import "github.com/spf13/cobra"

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
