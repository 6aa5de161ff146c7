package export

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAnExportWarnsOfAPurgeOfEdrisOwnStreams(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	warningsOf := func(l lake, q client.Query) (all string) {
		l.append("order/1", 1, 1)
		l.wantExport(Config{Query: q, Warn: func(warning string) { all += warning }}, nil)
		return all
	}
	before := warningsOf(l, client.Query{})
	must(l.Bucket("default").Put(l.ctx, "colour", []byte("red"), client.PutOptions{}))
	check(l.PurgeStream(l.ctx, event.KeyStreamPrefix+"default", 2))
	if got := warningsOf(l, client.Query{}); !strings.Contains(got, "kv/*") || strings.Contains(got, "run/") {
		t.Errorf("after the purge, got the warnings %q", got)
	}
	if got := before + warningsOf(l, client.Query{}) + warningsOf(l.empty(), client.Query{HideOwn: true}); got != "" {
		t.Errorf("exports that lack nothing got the warnings %q", got)
	}
}
