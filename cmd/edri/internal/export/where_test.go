package export

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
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
