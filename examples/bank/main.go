package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/edri-io/edri/client"
)

func main() {
	balances := flag.String("balances", "balances-1", "name of the list of balances to keep; a new one gets all events")
	from := flag.String("from", "", "withdraw from this account instead, such as account/17")
	cents := flag.Uint("cents", 100, "amount to withdraw")
	id := flag.String("id", "", "id of the withdrawal, so that a repeat has no effect")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *balances, *from, *id, int(*cents)); err != nil {
		fmt.Fprintln(os.Stderr, "bank:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, balances, from, id string, cents int) error {
	c, err := client.New(client.FromEnv())
	if err != nil {
		return err
	}
	defer c.Close()
	if err := define(ctx, c, balances); err != nil {
		return err
	}
	if from == "" {
		return project(ctx, c, balances)
	}
	account, err := accounts.Execute(ctx, c, from, id, Withdraw{cents})
	if err == nil {
		fmt.Println(account.Position)
	}
	return err
}
