package cli

import "github.com/spf13/cobra"

// Finish adds --version and the completion command to a root command. Call it after setting
// the root's output and adding its commands.
func Finish(root *cobra.Command, version string) {
	root.Version = version
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	root.InitDefaultCompletionCmd()
	completion, _, _ := root.Find([]string{"completion"}) // the line above added it
	// By default it prints its help for an unknown shell and succeeds, so a shell would
	// execute the help.
	completion.Args = cobra.ArbitraryArgs
	completion.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return UnknownCommand(cmd, args[0])
		}
		return cmd.Help()
	}
}
