package event_test

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestWrongTargetsAreRefused(t *testing.T) {
	t.Parallel()
	const url = "https://example.org/events"
	for want, targets := range map[string][]event.Target{
		"": {{}, {Push: url + "?key=a%20b", Secret: "k"}, {Push: "http://[2001:db8::1]:8080", Binary: true}, {StartWorkflow: "w"},
			{Signal: "s", RunID: "subject"}, {StartWorkflow: "w", Signal: "s", RunID: "/order/id"}},
		"cannot be combined": {{Push: url, Signal: "s", RunID: "stream"}, {Push: url, Secret: "k", Binary: true}},
		"need push":          {{Secret: "k"}, {StartWorkflow: "w", Binary: true}},
		"run_id":             {{Signal: "s"}, {RunID: "subject"}, {Push: url, RunID: "subject"}, {StartWorkflow: "w", RunID: "order.id"}},
		"must be a URL":      {{Push: "example.org"}, {Push: "file:///etc/passwd"}, {Push: "https://"}, {Push: "https://:80"}, {Push: "HTTP://example.org"}, {Push: url + "\n"}},
		"use a secret":       {{Push: "https://ann:hunter2@example.org"}, {Push: "https://example.org@other.example/"}},
		"percent-encode":     {{Push: url + "#a"}, {Push: url + "/a b"}, {Push: url + "/ä"}},
		"has ..":             {{Push: url + "/../admin"}, {Push: url + "/%2e%2E/admin"}, {Push: url + "/..%2fadmin"}, {Push: url + "/..;/admin"}, {Push: url + `/..\admin`}},
		"port":               {{Push: "http://example.org:0"}, {Push: "http://example.org:65536"}, {Push: "http://example.org:/events"}},
		"too_large":          {{Push: url + strings.Repeat("a", 2048)}},
		"start_workflow":     {{StartWorkflow: "a\x00"}},
	} {
		for _, target := range targets {
			_, err := event.Subscription{Name: "a", Target: &target}.Normalised()
			if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2")) {
				t.Errorf("%+v: got %v, want %q", target, err, want)
			}
		}
	}
}
