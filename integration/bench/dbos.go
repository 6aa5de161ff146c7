package main

import (
	"context"
	"errors"
	"strconv"
	"strings"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/integration/outside"
)

// dbos compares workflows of three steps with those of DBOS's Go SDK.
func (b *bench) dbos(ctx context.Context) error {
	if err := b.needs("peers"); err != nil {
		return err
	}
	database, stop, err := b.dbosDatabase()
	if err != nil {
		return err
	}
	defer stop()
	systems := []system{
		{name: "edri", run: b.workflow},
		{name: "DBOS", run: b.load(&peer{name: "dbos", dir: b.dir, clients: []string{database}}, "workflow")},
	}
	return b.inTurn(ctx, "runs of three steps", systems, []int{1, 16, 64}, func(s system) measurement { return s.run })
}

// dbosDatabase returns the database of -postgres, or starts a PostgreSQL that syncs each commit.
func (b *bench) dbosDatabase() (url string, stop func(), err error) {
	switch {
	case b.postgres != "":
		return b.postgres, func() {}, nil
	case b.settings.dir != "":
		return "", nil, errors.New("-dir does not move PostgreSQL's data: set TMPDIR instead, or name a database on the same disk with -postgres")
	}
	url, stop, err = outside.StartPostgres("fsync=on")
	return strings.TrimSuffix(url, "&gssencmode=disable"), stop, err // only libpq knows this option
}

func (b *bench) workflow(ctx context.Context, inFlight int) (measured.Figure, error) {
	var report measured.WorkflowReport
	err := b.report(ctx, &report, "bench", "workflow", "--in-flight", strconv.Itoa(inFlight), "--rounds", "1", "--duration", b.duration.String())
	if err != nil {
		return measured.Figure{}, err
	}
	return report.Levels[0].Run, nil
}
