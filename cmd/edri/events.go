package main

import "github.com/spf13/cobra"

func (a *app) eventsCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "events", Short: "Append, import, export, read and follow events"}
	a.group(cmd)
	cmd.AddCommand(a.appendCommand(), a.importCommand(), a.exportCommand(), a.queryCommand(), a.eventsCountCommand(), a.getCommand(), a.eventsStoryCommand(), a.tailCommand(), a.eventsDelayedCommand())
	return cmd
}
