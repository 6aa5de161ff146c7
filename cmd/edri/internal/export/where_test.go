package export

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
)

func TestAnOlderExportKeepsTheMeaningOfItsWhere(t *testing.T) {
	slow.Test(t)
	older := setup(t)
	older.await("the level", func() bool { return must(older.Status(older.ctx)).FeatureLevel >= feature.WhereConverts })
	older.wantExport(Config{}, nil) // leaves a checkpoint of the first version
	older.append("orders", 2, 1)
	var warnings []string
	cfg := Config{Query: client.Query{Where: `time > "2020-01-01"`}, Warn: func(w string) { warnings = append(warnings, w) }}

	newer := older.empty()
	newer.wantExport(cfg, nil)
	newer.append("orders", 1, 1)
	newer.wantExport(cfg, nil)
	newer.want(1, 2, 3)

	older.wantExport(cfg, nil)
	older.want()
	if len(warnings) != 1 || !strings.Contains(warnings[0], "time could not be compared in 3 events") {
		t.Errorf("got the warnings %q, want one of the older export", warnings)
	}
}

func TestALaterEventThatTheWhereMisreadsStopsNoFollower(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.await("the level", func() bool { return must(l.Status(l.ctx)).FeatureLevel >= feature.WhereConverts })
	add := func(data string) event.Position {
		return must(l.Append(l.ctx, "orders", event.ExpectAny, event.Event{ID: data, Source: "/shop", Type: "t", Data: []byte(data)})).Position
	}
	var warned string
	cfg := Config{Query: client.Query{Stream: "orders", Where: "data.n > 5"}, Every: time.Millisecond, Warn: func(w string) { warned += w }}
	first := add(`{"n":7}`)
	interrupt, wait := l.follow(cfg)
	l.awaitRows(1)
	add(`{"n":"$7"}`)
	second := add(`{"n":7,"later":1}`)
	l.awaitRows(2)
	interrupt()
	if err := wait(); !errors.Is(err, context.Canceled) || !strings.Contains(warned, "could not be compared") {
		t.Fatalf("got %v, and the warnings %q", err, warned)
	}
	third := add(`{"n":7,"later":2}`)
	l.wantExport(cfg, nil)
	l.want(first, second, third)
	if err := l.empty().export(cfg); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("a new export returned %v, want a refusal", err)
	}
}
