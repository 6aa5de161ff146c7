package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/integration/cluster"
)

// traces compares the rates of a node and a command line that record the share -sample of all traces with the
// rates without traces. The collector discards the spans.
func (b *bench) traces(ctx context.Context) (err error) {
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // the exporter reports a failure
	}))
	defer collector.Close()
	env := []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + collector.URL, "OTEL_TRACES_SAMPLER=parentbased_traceidratio",
		fmt.Sprint("OTEL_TRACES_SAMPLER_ARG=", b.sample)}
	both := [2]contender{{env: []string{"OTEL_SDK_DISABLED=true"}}, {env: env}}
	for i := range both {
		dir := filepath.Join(b.dir, fmt.Sprint("traces", i))
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
		var c *cluster.Cluster
		if c, err = cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: b.binaries, Nodes: 1, Env: both[i].env}); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, c.Close()) }()
		if err := c.WaitReady(ctx); err != nil {
			return err
		}
		both[i].cluster = c
	}
	return b.compareRates(ctx, both, []trial{b.appendRates, b.deliveryRates, b.runRates})
}
