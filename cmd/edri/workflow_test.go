package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

type scriptOrder struct {
	Item  string `json:"item"`
	Fails string `json:"fails"`
}

// fulfilScript is the workflow that the scripts run: it takes, waits for the signal
// "approved" or an hour, and ships. An order that is to fail does so when it ships.
var fulfilScript = workflows.Define("fulfil", 2, func(ctx workflows.Context, o scriptOrder) (string, error) {
	progress := "began"
	workflows.HandleQuery(ctx, "progress", func(struct{}) (string, error) { return progress, nil })
	workflows.HandleUpdate(ctx, "rename", func(_ workflows.Context, item string) (string, error) {
		o.Item = item
		return "now " + item, nil
	}, func(item string) error {
		if item == "" {
			return errors.New("has no name")
		}
		return nil
	})
	if _, err := takeScript.Do(ctx, o); err != nil {
		return "", err
	}
	progress = "taken"
	by, ok, err := workflows.Signals[string](ctx, "approved").ReceiveFor(ctx, time.Hour)
	if err != nil {
		return "", err
	}
	if !ok {
		return "", errors.New("nobody approved it")
	}
	if _, err := shipScript.Do(ctx, o); err != nil {
		return "", err
	}
	return o.Item + " for " + by, nil
}, workflows.Options{RetentionCount: 1000, Attributes: map[string]workflows.AttributeType{
	"customer": workflows.TypeString, "total": workflows.TypeNumber,
}})

var (
	takeScript = workflows.NewStep("take", func(context.Context, scriptOrder) (string, error) { return "taken", nil })
	shipScript = workflows.NewStep("ship", func(ctx context.Context, o scriptOrder) (string, error) {
		switch o.Fails {
		case "once":
			return "", workflows.Final(workflows.NewError("broken", "the truck is broken", nil))
		case "hangs":
			<-ctx.Done()
			return "", ctx.Err()
		case "":
			return "shipped", nil
		}
		return "", workflows.NewError("late", "not yet", nil)
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Millisecond, Attempts: 2}})
)

// fulfilOtherwise is code that cannot go on with a run that fulfilScript began.
var fulfilOtherwise = workflows.Define("fulfil", 2, func(ctx workflows.Context, o scriptOrder) (string, error) {
	return o.Item, workflows.Sleep(ctx, time.Hour)
})

// workerMain is a worker's program, as a user would write it.
func workerMain(code workflows.Defined) {
	c, err := client.New(client.Config{Servers: []string{"http://127.0.0.1:1"}})
	var r *workflows.Runner
	if err == nil {
		r, err = workflows.NewRunner(workflows.Config{}, code)
	}
	if err == nil {
		err = r.Run(context.Background(), c)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// defineWorkflow makes a version of the scripts' workflow known, as a worker does that is gone
// then.
//
//	define VERSION [ANOTHER NAME]
func defineWorkflow(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: define VERSION [ANOTHER NAME]")
	}
	name := append(args, "fulfil")[1]
	version, err := strconv.ParseUint(args[0], 10, 32)
	ts.Check(err)
	c, err := client.New(client.Config{Servers: []string{ts.Getenv("EDRI_URL")}})
	ts.Check(err)
	ts.Check(c.Define(context.Background(), workflows.Definition{Name: name, Version: uint32(version)}))
	ts.Check(c.Close())
}

// patientScript has a step that fails twice, and waits an hour each time.
var patientScript = workflows.Define("patient", 1, workflows.NewStep("call", func(ctx context.Context, _ any) (any, error) {
	if workflows.Attempt(ctx) < 3 {
		return nil, workflows.NewError("busy", "503", nil)
	}
	return nil, nil
}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Hour, Max: time.Hour}}).Do)

// queuedScript is in a queue, and its step is in another.
var queuedScript = workflows.Define("import", 1, workflows.NewStep("load", func(context.Context, any) (any, error) { return nil, nil },
	workflows.StepOptions{Queue: workflows.NewQueue("disk", workflows.Limits{})}).Do,
	workflows.Options{Queue: workflows.NewQueue("imports", workflows.Limits{AtOncePerKey: 1}), KeyAttribute: "customer"})

// workflowWorker has this process be a worker of the scripts' workflow from here on.
//
//	workflows [patient|queued|wire]
func workflowWorker(ts *testscript.TestScript, neg bool, args []string) {
	var code workflows.Defined = fulfilScript
	if slices.Equal(args, []string{"patient"}) {
		code = patientScript
	} else if slices.Equal(args, []string{"queued"}) {
		code = queuedScript
	} else if slices.Equal(args, []string{"wire"}) {
		code = wireScript
	} else if slices.Equal(args, []string{"loop"}) {
		code = loopScript
	} else if neg || len(args) != 0 {
		ts.Fatalf("usage: workflows [patient|queued]")
	}
	c, err := client.New(client.Config{Servers: []string{ts.Getenv("EDRI_URL")}})
	ts.Check(err)
	r, err := workflows.NewRunner(workflows.Config{Name: "script"}, code)
	ts.Check(err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- r.Run(ctx, c) }()
	ts.Defer(func() {
		cancel()
		<-ended
		_ = c.Close()
	})
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	for {
		list, err := c.Definitions(ctx)
		ts.Check(err)
		if len(list) > 0 {
			return
		}
		<-again.C
	}
}

// checkHistories replays the histories of a folder with the scripts' workflow.
//
//	checkhistories DIR
func checkHistories(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: checkhistories DIR")
	}
	files, err := workflows.CheckRecorded(ts.MkAbs(args[0]), fulfilScript)
	ts.Check(err)
	if files == 0 {
		ts.Fatalf("there are no histories in %s", args[0])
	}
}
