package server

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
)

// change gives the scraped series that match a pattern other values, in promtool's notation, with a sample each
// minute. "$1" stands for the scraped value.
type change struct{ series, values string }

// healthy changes the scrape of TestMonitoring, whose node has some faults, to the scrape of a sound node that has run for long.
var healthy = []change{
	{`^edri_(quarantined_items|alarms|subscription_oldest_event_seconds|link_oldest_event_seconds|archive_lag_seconds)\b`, "0x90"},
	{`^edri_(link_up|archive_writing)\b`, "1x90"},
	{`^edri_disk_free_bytes\b`, "1000000000000000x90"},
	{`^process_start_time_seconds\b`, "-100000x90"},
	{`^process_open_fds\b`, "10x90"},
}

// restarted is an outage from minute 20 to minute 55. The counters that match a pattern have risen before the next scrape.
func restarted(counters string) []change {
	return []change{{counters, "0x20 stale _x34 3x35"}, {`^process_start_time_seconds\b`, "-100000x20 stale _x34 3300x35"}}
}

// slowCommits puts all commits of a histogram into the buckets above one second.
func slowCommits(histogram string) []change {
	return []change{{histogram + `.*le="(0\.|1\.)`, "0x90"}, {histogram, "0+100x90"}}
}

// incidents has, for each shipped alert, the histories after which it must fire at minute 60.
var incidents = map[string][][]change{
	"EdriNoLeader":            {{{`^edri_leader\b`, "1x50 0x40"}}, {{`^up\b`, "1x50 0x40"}, {``, "$1x50 stale"}}, {{``, "$1x50 stale"}}},
	"EdriNodeDown":            {{{`^up\b`, "1x50 0x40"}}, {{`^edri_members\b`, "2x90"}}},
	"EdriNodeNotReady":        {{{`^edri_ready\b`, "1x50 0x40"}}},
	"EdriNodeBehind":          {{{`^edri_commit_index\b`, "1000+10x90"}}},
	"EdriFrequentElections":   {{{`^edri_term\b`, "1+1x90"}}},
	"EdriAlarm":               {{{`^edri_alarms\b`, "0x40 1x50"}}},
	"EdriClockSkew":           {{{`^edri_clock_skew_seconds\b`, "-0.7x90"}}},
	"EdriCertificateExpiring": {{{`^edri_certificate_end_timestamp_seconds\b`, "86400x90"}}},
	"EdriArchiveLate":         {{{`^edri_archive_lag_seconds\b`, "0+60x90"}}},
	"EdriArchiveNotWriting":   {{{`^edri_archive_writing\b`, "0x90"}}},
	"EdriArchiveGap":          {{{`^edri_archive_gaps_total\b`, "0x50 1x40"}}, {{`^edri_archive_gaps_total\b`, "_x55 1x35"}, restarted("")[1]}},
	"EdriDiskLow":             {{{`^edri_disk_free_bytes\b`, "300x90"}, {`^edri_disk_reserve_bytes\b`, "100x90"}}},
	"EdriBlobQuotaLow":        {{{`^edri_blob_bytes\b`, "90x90"}, {`^edri_blob_quota_bytes\b`, "100x90"}}},
	"EdriDiskFull":            {{{`^edri_disk_free_bytes\b`, "1x90"}}},
	"EdriDiskStalled":         {{{`^edri_stalled\b`, "1x90"}}},
	"EdriDataDamaged":         {{{`^edri_quarantined_items\b`, "$1x90"}}},
	"EdriStateDiverged":       {{{`^edri_state_diverged\b`, "1x90"}}},
	"EdriSlowCommits": {
		slowCommits(`^edri_api_stream_commit_seconds_bucket`),
		slowCommits(`^edri_api_request_seconds_bucket.*POST /v1/events"`),
		slowCommits(`^edri_api_request_seconds_bucket.*Events/Commit"`),
		slowCommits(`^edri_api_request_seconds_bucket.*Commits/CommitMany"`),
	},
	"EdriRequestErrors":        {{{`^edri_api_requests_total.*code="unavailable"`, "0+100x90"}}},
	"EdriConnectionsRefused":   {{{`^edri_api_connections_refused_total\b`, "0+1x90"}}},
	"EdriFileLimit":            {{{`^process_open_fds\b`, "900x90"}, {`^process_max_fds\b`, "1024x90"}}},
	"EdriLinkDown":             {{{`^edri_link_up\b`, "$1x90"}}},
	"EdriLinkLagging":          {{{`^edri_link_oldest_event_seconds\b`, "0+60x90"}}},
	"EdriSubscriptionStuck":    {{{`^edri_subscription_stuck\b`, "1x90"}}, {{`^edri_router_stuck\b`, "1x90"}}},
	"EdriSubscriptionBlocked":  {{{`^edri_subscription_blocked\b`, "1x90"}}, {{`^edri_router_blocked\b`, "1x90"}}},
	"EdriSubscriptionLagging":  {{{`^edri_subscription_oldest_event_seconds\b`, "0+60x90"}}},
	"EdriSubscriptionRetrying": {{{`^edri_subscription_oldest_event_attempts\b`, "5x90"}}},
	"EdriDeadLetters":          {{{`^edri_subscription_dead_letters_total\b`, "0x55 1x35"}}, {{`^edri_router_dead_letters_total\b`, "0x55 1x35"}}, restarted(`_dead_letters_total\b`), {{`_last_dead_letter_`, "0x55 3300x35"}}},
	"EdriRunsWithoutWorker":    {{{`^edri_workflow_ready\b`, "1x90"}}},
	"EdriStepsFailing":         {{{`^edri_workflow_failing_steps\b`, "1x90"}}},
	"EdriRunsFailed":           {{{`^edri_workflow_unresolved_failures\b`, "5x90"}}, {{`^edri_workflow_forgotten_failures\b`, "1x90"}}},
	"EdriRunsPaused":           {{{`^edri_workflow_paused.*by="failure"`, "1x90"}}},
	"EdriSchedulesNotFiring":   {{{`^edri_schedule_failed_total\b`, "0x55 1x35"}}, {{`^edri_schedule_missed_total\b`, "0x55 1x35"}}, restarted(`^edri_schedule_missed_total\b`)},
}

// noIncidents has histories after which no alert may fire.
var noIncidents = [][]change{
	nil,
	{{`_(missed|failed|dead_letters|gaps)_total\b`, "3x40 stale _x3 3x50"}}, // old counts, and some failed scrapes
}

// documentedRole returns the role that the manual gives to Prometheus.
func documentedRole(t *testing.T) client.Role {
	t.Helper()
	block := regexp.MustCompile("(?s)# monitoring.yaml\n(.*?)```")
	text := block.Find(must[[]byte](t)(os.ReadFile("../docs/operate/nodes/monitoring.md")))
	if other := block.Find(must[[]byte](t)(os.ReadFile("../docs/operate/deploy/kubernetes.md"))); string(other) != string(text) {
		t.Errorf("the pages have different roles:\n%s\n%s", text, other)
	}
	var file struct {
		Roles map[string][]map[string][]string
	}
	if err := yaml.Unmarshal(block.FindSubmatch(text)[1], &file); err != nil {
		t.Fatal(err)
	}
	role := client.Role{Name: "monitoring"}
	for _, names := range file.Roles[role.Name] {
		may := names["may"]
		delete(names, "may")
		role.Grants = append(role.Grants, client.Grant{May: may, Names: names})
	}
	return role
}

var scrapedSample = regexp.MustCompile(`(?m)^(\w+)(?:\{(.*)\})? (\S+)$`)

// checkAlertsFire lets promtool evaluate the shipped rules on histories that are made of a node's scrape.
func checkAlertsFire(t *testing.T, scrape string) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("needs promtool: apt-get install prometheus")
	}
	rules := must[string](t)(filepath.Abs("../deploy/prometheus/alerts.yaml"))
	text := string(must[[]byte](t)(os.ReadFile(rules)))
	// Prometheus adds the series up. A node prints a code only after a request has ended with it.
	scrape += "up 1\n" + strings.Replace(regexp.MustCompile(`(?m)^edri_api_requests_total.*code="ok".*`).FindString(scrape), `"ok"`, `"unavailable"`, 1)
	var samples [][]string
	for _, sample := range scrapedSample.FindAllStringSubmatch(scrape, -1) {
		if regexp.MustCompile(`\b` + sample[1] + `\b`).MatchString(text) {
			samples = append(samples, sample)
		}
	}
	var tests []any
	add := func(name, expression string, changes []change, want ...any) {
		check := map[string]any{"expr": expression, "eval_time": "60m", "exp_samples": want}
		tests = append(tests, map[string]any{"name": name, "interval": "1m", "input_series": historyOf(t, samples, changes), "promql_expr_test": []any{check}})
	}
	for i, changes := range noIncidents {
		add(fmt.Sprint("no incident ", i), "ALERTS", changes)
	}
	for _, alert := range regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(text, -1) {
		if len(incidents[alert[1]]) == 0 {
			t.Errorf("%s has no incident", alert[1])
		}
		for i, changes := range incidents[alert[1]] {
			firing := fmt.Sprintf(`group(ALERTS{alertname=%q, alertstate="firing", incident!="%d"})`, alert[1], i) // the last label numbers a failure
			add(alert[1], firing, changes, map[string]any{"labels": "{}", "value": 1})
		}
	}
	file := filepath.Join(t.TempDir(), "test.json")
	if err := os.WriteFile(file, must[[]byte](t)(json.Marshal(map[string]any{"rule_files": []string{rules}, "tests": tests})), 0o600); err != nil {
		t.Fatal(err)
	}
	if output, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, output)
	}
}

// historyOf returns promtool's input series. The first change that matches a series counts.
func historyOf(t *testing.T, samples [][]string, changes []change) (history []any) {
	t.Helper()
	values := make([]string, len(samples))
	for n, c := range slices.Concat(changes, healthy, []change{{"", "$1x90"}}) {
		pattern, matched := regexp.MustCompile(c.series), false
		for i, sample := range samples {
			if values[i] == "" && pattern.MatchString(sample[0]) {
				scraped := strconv.FormatFloat(must[float64](t)(strconv.ParseFloat(sample[3], 64)), 'f', -1, 64)
				values[i], matched = strings.ReplaceAll(c.values, "$1", scraped), true
			}
		}
		if !matched && n < len(changes) {
			t.Errorf("the documented role gets no series that matches %s", c.series)
		}
	}
	for i, sample := range samples {
		history = append(history, map[string]string{"series": fmt.Sprintf(`%s{job="edri",instance="n1",%s}`, sample[1], sample[2]), "values": values[i]})
	}
	return history
}
