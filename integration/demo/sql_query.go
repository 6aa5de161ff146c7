package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

const bestSellers = `select count(*) orders, sum(data->>'total_cents') cents, data->>'item' item
  from events where type = 'com.example.order.placed' group by item order by cents desc limit 3`

// askInSQL asks the imported events one question in SQL.
func (d *demo) askInSQL(ctx context.Context) error {
	fmt.Printf("\nWhich items earn the most?\n$ edri sql \"%s\"\n", bestSellers)
	cmd := exec.CommandContext(ctx, d.cluster.Edri(), "--server", strings.Join(d.cluster.URLs(), ","), "sql", bestSellers)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("run edri sql: %w", err)
	}
	return nil
}
