package main

import (
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/complete"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

// noFiles is the last line of a completion after which the shell offers no file names.
const noFiles = ":4\n"

// nodeWithNames starts a node that has the names my-KIND and other-KIND of each kind.
func nodeWithNames(t *testing.T) (url string) {
	url = servertest.Node(t, nil)
	c, err := client.New(client.Config{Servers: []string{url}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, owner := range []string{"my", "other"} {
		if err := c.Define(t.Context(), workflows.Definition{Name: owner + "-workflow", Version: 1}); err != nil {
			t.Fatal(err)
		}
		for _, line := range []string{
			"edri events append --type t --stream @-stream",
			"edri events append --type t --stream @-\u202eunprintable",
			"edri subscriptions create @-subscription --from now",
			"edri kv bucket create @-bucket",
			"edri schedule create @-schedule --at 1d --type t",
			"edri workflow start @-workflow --id @-run",
			"edri workflow start @-workflow --id @-run --conflict terminate", // two runs, one name
		} {
			if code, _, stderr := typeLine(t, url, strings.ReplaceAll(line, "@", owner)); code != exitOK {
				t.Fatalf("%s: %s", line, stderr)
			}
		}
	}
	return url
}

// The test finds the names in the usage lines and flags by itself, so it also covers new commands.
func TestEveryNameIsCompleted(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := nodeWithNames(t)
	checked := 0
	completes := func(line, want string) {
		checked++
		if _, got, _ := typeLine(t, url, strings.Replace(line, "edri", "edri __complete --timeout=1m", 1)); got != want+noFiles {
			t.Errorf("%s<Tab>: got %q, want %q", line, got, want+noFiles)
		}
	}
	kinds := regexp.MustCompile(`run|subscription|stream|bucket|schedule|workflow`)
	noNames := []string{"stream-prefix", "stream-column", "run-timeout", "schedules", "dry-run", "runs", "run-history"}
	walk(commandTree(), func(cmd *cobra.Command) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if kind := kinds.FindString(f.Name); kind != "" && !slices.Contains(noNames, f.Name) {
				completes(cmd.CommandPath()+" --"+f.Name+" my", "my-"+kind+"\n")
			}
		})
		words := strings.Fields(strings.ToLower(cmd.Use))
		if len(words) < 2 || strings.Contains(words[1], "--") || cmd.Name() == "create" {
			return
		}
		if kind := kinds.FindString(words[1] + " " + cmd.Parent().Name()); kind != "" {
			completes(cmd.CommandPath()+" my", "my-"+kind+"\n")
		}
	})
	if checked < 60 {
		t.Errorf("found only %d arguments and flags with names", checked)
	}
	completes("edri wf describe ", "my-run\nother-run\n")
	completes("edri workflow start my-workflow --id my", "my-run\n")
	completes("edri kv get -b o", "other-bucket\n")
	completes("edri workflow signal my-run my", "")
	completes("edri workflow signal --filter paused=true my", "")
	completes("edri subscriptions create my", "")
}

func TestCompletionGivesUpOnASilentNode(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	began := time.Now()
	code, got, _ := typeLine(t, silent.Addr().String(), "edri __complete streams show ")
	if took := time.Since(began); code != exitOK || got != noFiles || took >= app.DefaultTimeout {
		t.Errorf("got exit code %d and %q after %v, want no names after about %v", code, got, took, complete.CompletionTimeout)
	}
}
