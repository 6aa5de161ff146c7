package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/commands/access"
	"github.com/edri-io/edri/cmd/edri/internal/commands/backup"
	"github.com/edri-io/edri/cmd/edri/internal/commands/bench"
	"github.com/edri-io/edri/cmd/edri/internal/commands/blob"
	"github.com/edri-io/edri/cmd/edri/internal/commands/certs"
	"github.com/edri-io/edri/cmd/edri/internal/commands/cluster"
	"github.com/edri-io/edri/cmd/edri/internal/commands/console"
	"github.com/edri-io/edri/cmd/edri/internal/commands/contexts"
	"github.com/edri-io/edri/cmd/edri/internal/commands/events"
	"github.com/edri-io/edri/cmd/edri/internal/commands/gateway"
	"github.com/edri-io/edri/cmd/edri/internal/commands/kv"
	"github.com/edri-io/edri/cmd/edri/internal/commands/links"
	"github.com/edri-io/edri/cmd/edri/internal/commands/losses"
	"github.com/edri-io/edri/cmd/edri/internal/commands/owner"
	"github.com/edri-io/edri/cmd/edri/internal/commands/producers"
	"github.com/edri-io/edri/cmd/edri/internal/commands/project"
	"github.com/edri-io/edri/cmd/edri/internal/commands/queues"
	"github.com/edri-io/edri/cmd/edri/internal/commands/request"
	"github.com/edri-io/edri/cmd/edri/internal/commands/retention"
	"github.com/edri-io/edri/cmd/edri/internal/commands/schedule"
	"github.com/edri-io/edri/cmd/edri/internal/commands/sql"
	"github.com/edri-io/edri/cmd/edri/internal/commands/streams"
	"github.com/edri-io/edri/cmd/edri/internal/commands/subscriptions"
	"github.com/edri-io/edri/cmd/edri/internal/commands/tunnel"
	"github.com/edri-io/edri/cmd/edri/internal/commands/types"
	"github.com/edri-io/edri/cmd/edri/internal/commands/worker"
	"github.com/edri-io/edri/cmd/edri/internal/commands/workflow"
	"github.com/edri-io/edri/cmd/edri/internal/complete"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server"
)

// run executes the command line and returns the exit code. ctx ends with a cause
// of ErrInterrupted when a signal asks for the end.
func run(ctx context.Context, args []string, lookupEnv func(string) (string, bool), stdin io.Reader, stdout, stderr io.Writer) int {
	stdout, flushOut := output.EscapeOnTerminal(stdout)
	defer flushOut()
	stderr, flushErr := output.EscapeOnTerminal(stderr)
	defer flushErr()
	stderr = output.HideSecrets(stderr)
	a := &app.App{Ctx: ctx, LookupEnv: lookupEnv, Stdin: stdin, Stdout: stdout, Stderr: stderr}
	root := rootCommand(a)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil && !a.Began {
		err = &cli.UsageError{Err: err} // cobra did not understand it
	}
	code := exitCode(ctx, err)
	switch {
	case code == exitOK:
	case code == exitInterrupted:
		fmt.Fprintln(stderr, "edri: interrupted")
	default:
		fmt.Fprintln(stderr, "edri:", app.ErrorText(err))
		if code == exitUsage {
			if !a.Began && !cmd.HasSubCommands() {
				fmt.Fprintln(stderr, "Usage:", cmd.UseLine())
			}
			fmt.Fprintf(stderr, "Try '%s --help'.\n", cmd.CommandPath())
		}
	}
	return code
}

func rootCommand(a *app.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "edri",
		Short: "Work with the events, subscriptions, keys, schedules and workflows of an edri cluster",
		Example: `  edri events append --stream order/1 --type order.placed --data '{"total":7}'
  edri events query --stream order/1
  edri events tail --type-prefix order.
  edri subscriptions consume orders
  edri request call --type price.asked --data '{"article":7}'
  edri cluster status --server http://10.0.0.1:7420,http://10.0.0.2:7420`,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	a.Group(root)
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	a.AddGlobalFlags(root)
	addCommands(a, root)
	walk(root, addAlias)
	walk(root, func(cmd *cobra.Command) { complete.Register(a, cmd) })
	cli.Finish(root, server.ReadBuild().String())
	return root
}

func addCommands(a *app.App, root *cobra.Command) {
	cli.AddTask(root, "Build and run applications",
		console.Command(a),
		gateway.Command(a),
		project.Command(a),
		queues.Command(a),
		schedule.Command(a),
		worker.Command(a),
		workflow.Command(a),
	)
	cli.AddTask(root, "Work with events and keys",
		blob.Command(a),
		events.Command(a),
		kv.Command(a),
		request.Command(a),
		sql.Command(a),
		streams.Command(a),
		subscriptions.Command(a),
		types.Command(a),
	)
	cli.AddTask(root, "Operate a cluster",
		cluster.Command(a),
		contexts.Command(a),
		links.Command(a),
		losses.Command(a),
		owner.Command(a),
		retention.Command(a),
	)
	cli.AddTask(root, "Control access",
		events.AuditCommand(a),
		certs.Command(a),
		access.PeopleCommand(a),
		access.RolesCommand(a),
		access.TokensCommand(a),
		access.WhoAmICommand(a),
	)
	cli.AddTask(root, "Back up and restore",
		backup.ArchiveCommand(a),
		backup.Command(a),
		backup.InspectCommand(a),
		backup.RestoreCommand(a),
	)
	cli.AddTask(root, cli.RareTask,
		bench.Command(a),
		producers.Command(a),
		tunnel.Command(a),
		versionCommand(a),
	)
	root.SetCompletionCommandGroupID(cli.RareTask)
	root.SetHelpCommandGroupID(cli.RareTask)
}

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
