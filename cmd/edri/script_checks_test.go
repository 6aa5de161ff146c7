package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/managers"
)

// everyList runs every command of the tree that lists things. With --output jsonl it must print an
// object on each line. The script makes two things of each kind, and gives
// the lines of the commands that need arguments.
//
//	everylist LINE...
func everyList(ts *testscript.TestScript, _ bool, lines []string) {
	walk(commandTree(), func(cmd *cobra.Command) {
		path := strings.TrimPrefix(cmd.CommandPath(), "edri ")
		given := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, path) })
		lists := cmd.HasAlias("list") || strings.HasPrefix(cmd.Short, "List ")
		if cmd.HasSubCommands() || !lists && given < 0 {
			return
		}
		if given >= 0 {
			path = lines[given]
		}
		ts.Check(ts.Exec("edri", append(strings.Fields(path), "--output", "jsonl")...))
		objects := 0
		for line := range strings.Lines(ts.ReadFile("stdout")) {
			var object map[string]any
			if err := json.Unmarshal([]byte(line), &object); err != nil || object == nil {
				ts.Fatalf("edri %s: a line is no object: %s", path, line)
			}
			objects++
		}
		if objects < 2 {
			ts.Fatalf("edri %s: got %d lines, want one for each of at least two things", path, objects)
		}
	})
}

// inNoFile fails if a text stands in a file below the paths.
//
//	innofile TEXT PATH...
func inNoFile(ts *testscript.TestScript, neg bool, args []string) {
	var found []string
	for _, root := range args[1:] {
		ts.Check(filepath.WalkDir(ts.MkAbs(root), func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			content, _ := os.ReadFile(path) // a file that has gone meanwhile has nothing
			if at := bytes.Index(content, []byte(args[0])); at >= 0 {
				found = append(found, path+": "+string(content[at:min(at+20, len(content))]))
			}
			return nil
		}))
	}
	if len(found) > 0 != neg {
		ts.Fatalf("%s stands in %q", args[0], found)
	}
}

// parkAll makes dead letters of a subscription's events until the script ends. Each reason quotes the
// event's data.
//
//	parkall SUBSCRIPTION
func parkAll(ts *testscript.TestScript, _ bool, args []string) {
	c, err := client.New(client.Config{Servers: []string{ts.Getenv("EDRI_URL")}})
	ts.Check(err)
	ctx, stop := context.WithCancel(context.Background())
	var consumer sync.WaitGroup
	consumer.Go(func() {
		// The script sees a failure by the missing dead letters.
		_ = c.Consume(ctx, args[0], managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			return managers.Settlement{Verb: managers.Park, Reason: "cannot read " + string(d.Data)}
		}})
	})
	ts.Defer(func() {
		stop()
		consumer.Wait()
		_ = c.Close()
	})
}
