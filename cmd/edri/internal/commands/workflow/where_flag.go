package workflow

import (
	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/internal/cli"
)

// acceptWhere gives each command of a group that has --filter the synonym --where, as events have it.
func acceptWhere(group *cobra.Command) {
	for _, cmd := range group.Commands() {
		flags := cmd.Flags()
		if flags.Lookup("filter") == nil {
			continue
		}
		where := flags.String("where", "", "the same as --filter")
		cmd.PreRunE = func(*cobra.Command, []string) error {
			switch {
			case !flags.Changed("where"):
				return nil
			case flags.Changed("filter"):
				return cli.Usagef("--where and --filter are the same; give one of them, and join conditions with and")
			}
			return flags.Set("filter", *where)
		}
	}
}
