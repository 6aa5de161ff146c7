package main

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/slow"
)

func commandTree() *cobra.Command {
	a := &app.App{LookupEnv: func(string) (string, bool) { return "", false }, Stdout: io.Discard, Stderr: io.Discard}
	return rootCommand(a)
}

// typeLine runs a command line that begins with "edri". Each space ends a word, so a space at
// the end adds an empty word.
func typeLine(t *testing.T, url, line string) (code int, stdout, stderr string) {
	t.Helper()
	env := func(name string) (string, bool) {
		value, ok := map[string]string{"EDRI_URL": url}[name]
		return value, ok
	}
	var out, errs strings.Builder
	code = run(t.Context(), strings.Split(line, " ")[1:], env, strings.NewReader(""), &out, &errs)
	return code, out.String(), errs.String()
}

func TestListAndDescribeWorkInEveryGroup(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	walk(commandTree(), func(cmd *cobra.Command) {
		for end, alias := range map[string]string{
			" ls": "list", " events query": "list",
			" show": "describe", " events get": "describe", " cluster status": "describe",
		} {
			if !strings.HasSuffix(cmd.CommandPath(), end) {
				continue
			}
			if got, _, _ := cmd.Parent().Find([]string{alias}); got != cmd {
				t.Errorf("%s finds %q, want %q", alias, got.CommandPath(), cmd.CommandPath())
			}
		}
	})
}

func TestEveryMistypedCommandAndFlagIsSuggested(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	nowhere := "unix:" + t.TempDir() + "/none"
	suggests := func(line, want string) {
		code, _, stderr := typeLine(t, nowhere, line)
		if _, got, _ := strings.Cut(stderr, "did you mean"); code != exitUsage || !strings.Contains(got, want) {
			t.Errorf("%s: got exit code %d and %q, want the suggestion %s", line, code, stderr, want)
		}
	}
	walk(commandTree(), func(cmd *cobra.Command) {
		path := cmd.CommandPath()
		if cmd.HasParent() {
			suggests(path+"x argument", "'"+path+"'")
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				suggests(path+" --"+f.Name+"x", "--"+f.Name)
			}
		})
	})
}

func TestALongHelpListsEveryCommandUnderATask(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"edri", "edri workflow"} {
		root := commandTree()
		root.InitDefaultHelpCmd()
		parent, _, _ := root.Find(strings.Fields(path)[1:])
		_, help, _ := typeLine(t, "unix:"+t.TempDir()+"/none", path+" --help")
		for _, cmd := range parent.Commands() {
			_, list, found := strings.Cut(help, "\n\n"+cmd.GroupID+":")
			list, _, _ = strings.Cut(list, "\n\n")
			if !found || !strings.Contains(list, "\n  "+cmd.Name()+" ") {
				t.Errorf("%s is under no task: add it with cli.AddTask", cmd.CommandPath())
			}
		}
		if tasks := parent.Groups(); tasks[len(tasks)-1].ID != cli.RareTask {
			t.Errorf("%s does not list its rare commands last:\n%s", path, help)
		}
	}
}
