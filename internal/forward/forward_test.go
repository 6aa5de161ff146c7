package forward

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestTypesAreThePatternsThatAFilterNames(t *testing.T) {
	t.Parallel()
	for filter, want := range map[string]string{
		`{"exact":{"type":"a.b","source":"s"}}`:                                 "a.b",
		`{"prefix":{"type":"a."}}`:                                              "a.*",
		`{"suffix":{"type":".b"}}`:                                              "",
		`{"not":{"exact":{"type":"a.b"}}}`:                                      "",
		`{"any":[{"exact":{"type":"a"}},{"exact":{"source":"s"}}]}`:             "a",
		`{"all":[{"prefix":{"type":"a."}},{"exact":{"type":"a.b"}}]}`:           "a.b",
		`{"all":[{"prefix":{"type":"a."}},{"prefix":{"type":"b."}}]}`:           "",
		`{"all":[{"exact":{"source":"s"}},{"any":[{"prefix":{"type":"a."}}]}]}`: "a.*",
	} {
		f, err := event.ParseFilter([]byte(filter))
		if got := strings.Join(Types(&f), " "); err != nil || got != want {
			t.Errorf("%s names %q (%v), want %q", filter, got, err, want)
		}
	}
}

func TestLongNamesStayValidAndDistinct(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("é", 127)
	s := event.Subscription{Name: Answer(long + "a"), Filter: Requests(long+"a", "b.*")}
	if _, err := s.Normalised(); err != nil || s.Name == Answer(long+"b") || !IsSubscription(s.Name) {
		t.Errorf("subscription %q: %v", s.Name, err)
	}
}

func TestAMembersNameHasItsCluster(t *testing.T) {
	t.Parallel()
	cluster := event.Epoch{1, 2}
	if got := ClusterOf(Member(cluster, "n 1")); got != cluster {
		t.Errorf("got %v, want %v", got, cluster)
	}
	if got := ClusterOf(cluster.String()); !got.IsZero() {
		t.Errorf("another name has cluster %v", got)
	}
}
