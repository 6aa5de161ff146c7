package importer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edri-io/edri/cmd/edri/internal/export"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
)

func TestExportedParquetComesBack(t *testing.T) {
	t.Parallel()
	from, to, ctx := newSite(t), newSite(t), t.Context()
	lake := Config{Path: filepath.Join(from.dir, "lake"), KeepTimes: true}
	for _, e := range []event.Event{
		{ID: "untyped", Data: []byte(`1`)},
		{ID: "exact", Data: []byte(`[9007199254740993,70.50]`), DataContentType: "application/json", Time: time.Unix(0, 0), Subject: "ä"},
		{ID: "binary", Data: []byte{0xff, 0}, DataContentType: "image/png", DataSchema: "a:b"},
		{ID: "empty", Data: []byte{}, DataContentType: "text/plain"},
		{ID: "none", Extensions: map[string]event.Value{event.AttrCorrelation: event.String("c"), "n": event.Integer(-5), "b": event.Bool(true)}},
		{ID: "conflict", Data: []byte(`1`)},
	} {
		e.Source, e.Type = "/shop", "odd"
		must(from.Append(ctx, "odd/1", event.ExpectAny, e))
		must(export.Run(ctx, from.Client, must(objects.Open(lake.Path, objects.S3Config{})), export.Config{Wrote: func(export.File) error { return nil }}))
	}
	if got := must(from.run(ctx, lake)); got.Duplicates != 6 {
		t.Errorf("into its own cluster: %+v", got)
	}
	must(to.Append(ctx, "odd/1", event.ExpectAny, event.Event{ID: "conflict", Source: "/shop", Type: "odd", Data: []byte(`2`)}))
	if got := must(to.run(ctx, lake)); got.Stored != 5 || got.Bad != 1 {
		t.Fatalf("into another cluster: %+v", got)
	}
	want := from.events()
	want[0].DataContentType = "application/json"
	for i, e := range to.events()[1:] {
		if got, want := e.Stream+string(e.Event.AppendJSON(nil)), "odd/1"+string(want[i].Event.AppendJSON(nil)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	other := filepath.Join(lake.Path, "other.parquet")
	check(parquet.WriteFile(other, []struct{ A int }{{1}}))
	if _, err := from.run(ctx, lake); err == nil || !strings.Contains(err.Error(), "convert it to CSV") {
		t.Errorf("a foreign file gives %v", err)
	}
	check(os.Truncate(other, 0))
	if _, err := from.run(ctx, lake); err == nil || !strings.Contains(err.Error(), other) {
		t.Errorf("an empty file gives %v", err)
	}
}
