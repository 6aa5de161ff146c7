package cli

import "github.com/spf13/cobra"

// AddTask adds commands that the parent's help lists together, under the name of their task. The help shows the tasks in
// the order of the calls.
func AddTask(parent *cobra.Command, task string, commands ...*cobra.Command) {
	title := task + ":"
	if len(parent.Groups()) == 0 {
		// Cobra omits this heading from a help with groups, but programs find the commands by it.
		title = "Available Commands:\n\n" + title
	}
	parent.AddGroup(&cobra.Group{ID: task, Title: title})
	for _, cmd := range commands {
		cmd.GroupID = task
	}
	parent.AddCommand(commands...)
}

// RareTask names the last task of a help, which has the commands that few people need.
const RareTask = "Less common"
