// Command load is the Go client of the rolling upgrade. It is compiled with the last release's SDK.
package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

const (
	placed = schema.Notification[order]("go.placed")
	pace   = 200 * time.Millisecond // leaves processor time to the other tests
)

type order struct {
	ID string `json:"id"`
}

var approved = workflows.NewSignal[string]("approved")

var record = workflows.NewStep("record", func(ctx context.Context, stageAndID [2]string) (bool, error) {
	workflows.Effects(ctx).Emit("load/"+stageAndID[0], stageAndID[0], order{stageAndID[1]})
	return true, nil
})

var fulfil = workflows.Define("go", 1, func(ctx workflows.Context, id string) (bool, error) {
	if _, err := record.Do(ctx, [2]string{"charged", id}); err != nil {
		return false, err
	}
	if _, err := approved.Receive(ctx); err != nil {
		return false, err
	}
	return record.Do(ctx, [2]string{"shipped", id})
})

func handle(_ context.Context, o order) (managers.Effects, error) {
	return managers.Emit("load/handled", "handled", o), nil
}

func main() {
	ctx := context.Background()
	config := client.FromEnv()
	config.Defaults = "0.7"
	c, err := client.New(config)
	check(err)
	handlers, err := managers.New("go", managers.Config{})
	check(err)
	managers.HandleEvent(handlers, placed, handle)
	runner, err := workflows.NewRunner(workflows.Config{}, fulfil)
	check(err)
	go func() { log.Fatal(handlers.Run(ctx, c)) }()
	go func() { log.Fatal(runner.Run(ctx, c)) }()

	for number := 1; ; number++ {
		id := fmt.Sprint("go-", number)
		_, err := client.Append(ctx, c, "load/placed", event.ExpectAny, placed, order{id})
		check(err)
		run, err := fulfil.Start(ctx, c, id, workflows.StartOptions{ID: id})
		check(err)
		check(approved.Send(ctx, c, id, "yes"))
		_, err = run.Result(ctx)
		check(err)
		fmt.Println("finished", id)
		time.Sleep(pace)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
