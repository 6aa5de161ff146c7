package console_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console"
	"github.com/edri-io/edri/server/servertest"
)

func TestTheOverviewSaysUpToWhenARestoreIsPossible(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir := t.TempDir()
	h := &harness{t: t, node: servertest.Node(t, map[string]string{"archive": dir}), header: http.Header{}}
	h.client = h.connect("")
	h.handler = console.New(console.Config{Client: h.client})
	text := h.await("", "A restore is possible").Text()
	if !regexp.MustCompile(`possible up to the last write before 2\d{3}-\d\d-\d\d \d\d:\d\d:\d\d`).MatchString(text) || !strings.Contains(text, dir) {
		t.Errorf("the overview lacks the time or the place: %s", text)
	}
}
