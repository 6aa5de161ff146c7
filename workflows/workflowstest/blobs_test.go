package workflowstest_test

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

var (
	render = workflows.NewStep("render", func(ctx context.Context, size int) (workflows.Blob, error) {
		return workflows.PutBlob(ctx, "", strings.NewReader(strings.Repeat("x", size)), workflows.BlobOptions{WithRun: workflows.StepRunID(ctx)})
	})
	measure = workflows.NewStep("measure", func(ctx context.Context, b workflows.Blob) (int64, error) {
		content, err := workflows.OpenBlob(ctx, b.ID)
		if err != nil {
			return 0, err
		}
		return io.Copy(io.Discard, content)
	})
	document = workflows.Define("document", 1, func(ctx workflows.Context, size int) (b workflows.Blob, err error) {
		if b, err = render.Do(ctx, size); err != nil {
			return b, err
		}
		b.Size, err = measure.Do(ctx, b)
		return b, err
	})
)

func TestAStepReadsTheBlobOfAnEarlierStep(t *testing.T) {
	t.Parallel()
	got, err := workflowstest.Execute(t, document, 4<<20)
	if err != nil || got.Size != 4<<20 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestABlobLivesAsLongAsItsRun(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := workflowstest.NewCluster()
		runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, document)
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = runner.Run(t.Context(), c) }()
		synctest.Wait()
		run, err := document.Start(t.Context(), c, 10, workflows.StartOptions{ID: "customer/c-3/scan"})
		if err != nil {
			t.Fatal(err)
		}
		b, err := run.Result(t.Context())
		if err != nil || !strings.HasPrefix(b.ID, "customer/c-3/scan/") {
			t.Fatalf("got %+v, %v, want a blob named after the run", b, err)
		}
		time.Sleep(6 * 24 * time.Hour)
		if _, err := c.OpenBlob(t.Context(), b.ID); err != nil {
			t.Errorf("while the ended run is kept: %v", err)
		}
		time.Sleep(2 * 24 * time.Hour)
		if _, err := c.OpenBlob(t.Context(), b.ID); event.CodeOf(err) != event.CodeNotFound {
			t.Errorf("after the run was deleted: got %v, want not_found", err)
		}
	})
}
