package main

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

func outputFlows(c *client.Client) []workflows.Defined {
	speak := step("speak", options{Retry: workflows.Retry{Initial: 10 * time.Millisecond}}, func(ctx context.Context, _ any) (string, error) {
		if workflows.Attempt(ctx) > 1 {
			return "b1b2b3", errors.Join(workflows.Output(ctx, "b1"), workflows.Output(ctx, "b2"), workflows.Output(ctx, "b3"))
		}
		if err := workflows.Output(ctx, "a1"); err != nil {
			return "", err
		}
		for range c.Output(ctx, client.RunID{ID: root(ctx)}, "") {
			break // the item is stored
		}
		return "", errors.New("the answer broke off")
	})
	read := step("read_output", options{}, func(ctx context.Context, in struct{ ID, After string }) ([]workflows.OutputPart, error) {
		parts := []workflows.OutputPart{}
		for part, err := range c.Output(ctx, client.RunID{ID: in.ID}, in.After) {
			if err != nil {
				return nil, workflows.Final(err)
			}
			parts = append(parts, part)
		}
		return parts, nil
	})
	return []workflows.Defined{workflows.Define("output", 1, speak.Do), workflows.Define("read_output", 1, read.Do)}
}
