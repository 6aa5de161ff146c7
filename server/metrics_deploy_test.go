package server

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers"
)

// One node, with a certificate, an archive and two subscriptions that are behind, prints every series
// that the files of deploy/ use.
func TestMonitoring(t *testing.T) {
	t.Parallel()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cfg := single(t)
	cfg.TLS, cfg.Insecure = newCertified(t).node("n1"), true
	cfg.Archive = t.TempDir()
	s := start(t, cfg)
	s.awaitReady(t)
	c, err := client.New(client.Config{Servers: []string{s.URL()}})
	check(nil, err)
	defer c.Close()
	for _, name := range []string{"billing", "secret"} {
		check(c.CreateSubscription(t.Context(), event.Subscription{Name: name}, managers.Start{Now: true}))
	}
	// Without its secret, the link never dials.
	check(c.CreateLink(t.Context(), "secret", client.LinkConfig{To: []string{s.URL()}, Token: "missing", Send: []string{"t"}}, managers.Start{}))
	check(c.Append(t.Context(), "s", event.ExpectAny, event.Event{ID: "1", Source: "/s", Type: "t"}))
	s.get(t, "/v1/events?follow=true&from=1&limit=1", isOK) // is not timed
	s.get(t, "/v1/events?follow=false", isOK)
	// The SDKs for Python and TypeScript commit with these procedures.
	for _, path := range []string{"/v1/events", rpcnames.EventsCommitProcedure, rpcnames.CommitsCommitManyProcedure} {
		answer, err := http.Post(s.URL()+path, "application/json", strings.NewReader("{}"))
		check(nil, err)
		check(nil, answer.Body.Close())
	}
	check(nil, os.MkdirAll(cfg.DataDir+"/quarantine/data-0", 0o700))
	lines := []string{
		`edri_quarantined_items 1`,
		`edri_archive_writing 1`, // a node that stops before its first base backup reports an error
		`edri_api_requests_total{code="ok",procedure="GET /v1/events"} 2`,
		`edri_api_request_seconds_count{procedure="GET /v1/events"} 1`,
		`edri_api_stream_commit_seconds_count 1`,
		`edri_subscription_lag_positions{subscription="billing"} 1`,
		`edri_subscription_lag_positions{subscription="secret"} 1`,
		`edri_link_up{link="secret"} 0`, `edri_link_lag_positions{direction="sent",link="secret"} 1`,
		`edri_disk_free_bytes{`, `edri_clock_skew_seconds{`,
	}
	printed := parseSeries(s.get(t, "/metrics", func(_ int, body string) bool {
		return !slices.ContainsFunc(lines, func(line string) bool { return !strings.Contains(body, "\n"+line) })
	}))

	t.Run("alerts use existing series and have advice", func(t *testing.T) { checkAlerts(t, printed) })
	t.Run("the dashboard uses existing series", func(t *testing.T) { checkDashboard(t, printed) })
	t.Run("wrong queries are found", func(t *testing.T) {
		for query, text := range map[string]string{
			`edri_redy == 0`:                          "",
			`edri_ready{member="n1"}`:                 "",
			`edri_workflow_paused{by="accident"}`:     "",
			`edri_api_requests_total{code=~"ok|bad"}`: "",
			`sum by (verb) (edri_ready)`:              "",
			`edri_ready`:                              "{{ $labels.member }}",
			`max by (job) (edri_stalled)`:             "{{member}}",
		} {
			if len(printed.lacks(query, text)) == 0 {
				t.Errorf("%s %s: no fault was found", query, text)
			}
		}
	})

	admin, err := c.CreateToken(t.Context(), "admin", time.Time{})
	check(nil, err)
	check(nil, c.BindRole(t.Context(), "token/admin", access.Admin))
	c, err = client.New(client.Config{Servers: []string{s.URL()}, Token: func(context.Context) (string, error) { return admin, nil }})
	check(nil, err)
	defer c.Close()
	check(nil, c.SetRole(t.Context(), documentedRole(t)))
	check(nil, c.BindRole(t.Context(), access.Anonymous, "monitoring"))
	check(nil, c.UnbindRole(t.Context(), access.Anonymous, access.Admin))
	t.Run("each alert fires on the series of the documented role", func(t *testing.T) {
		slow.Test(t)
		checkAlertsFire(t, s.get(t, "/metrics", isOK))
	})

	// From here on the caller may read only the metrics and one subscription.
	cluster := client.Grant{May: []string{"read"}, Names: map[string][]string{"cluster": {"metrics"}}}
	billing := client.Grant{May: []string{"read"}, Names: map[string][]string{"subscriptions": {"bill*"}}}
	check(nil, c.SetRole(t.Context(), client.Role{Name: "monitoring", Grants: []client.Grant{cluster, billing}}))
	t.Run("a caller sees only the names that it may read", func(t *testing.T) {
		s.get(t, "/metrics", func(status int, body string) bool {
			return status == http.StatusOK && strings.Contains(body, `"billing"`) && !strings.Contains(body, "secret") &&
				strings.Contains(body, `edri_link_up{link=""} 0`)
		})
	})
}

func readDeployed(t *testing.T, name string, into any) {
	t.Helper()
	text, err := os.ReadFile("../deploy/" + name)
	if err == nil {
		err = yaml.Unmarshal(text, into) // JSON is YAML too
	}
	if err != nil {
		t.Fatal(err)
	}
}

func checkAlerts(t *testing.T, printed series) {
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr string
				Annotations struct {
					Summary string
					Runbook string `yaml:"runbook_url"`
				}
			}
		}
	}
	readDeployed(t, "prometheus/alerts.yaml", &file)
	var alerts []string
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			alerts = append(alerts, rule.Alert)
			if missing := printed.lacks(rule.Expr, rule.Annotations.Summary); len(missing) > 0 {
				t.Errorf("%s uses %q, which no node prints", rule.Alert, missing)
			}
			path := strings.NewReplacer("{{ $externalURL }}/user/", "../", ".html", ".md").Replace(rule.Annotations.Runbook)
			if page, err := os.ReadFile(path); err != nil || !strings.Contains(string(page), "`"+rule.Alert+"`") {
				t.Errorf("%s links to %q, which does not name it: %v", rule.Alert, path, err)
			}
		}
	}
	pages, _ := filepath.Glob("../docs/incidents/*.md") // the pattern is valid
	for _, path := range pages {
		page, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile(`Edri\w+`).FindAllString(string(page), -1) {
			if !slices.Contains(alerts, name) {
				t.Errorf("%s names the alert %s, which does not exist", path, name)
			}
		}
	}
}

func checkDashboard(t *testing.T, printed series) {
	var file struct {
		Panels []struct {
			Title, Type string
			Targets     []struct {
				Expr   string
				Legend string `yaml:"legendFormat"`
			}
		}
	}
	readDeployed(t, "grafana/edri.json", &file)
	if len(file.Panels) == 0 {
		t.Error("found no panel")
	}
	for _, panel := range file.Panels {
		if panel.Type != "row" && len(panel.Targets) == 0 {
			t.Errorf("%s has no query", panel.Title)
		}
		for _, target := range panel.Targets {
			if missing := printed.lacks(target.Expr, target.Legend); len(missing) > 0 {
				t.Errorf("%s uses %q, which no node prints", panel.Title, missing)
			}
		}
	}
}

// series is a set of "metric", "metric label" and "metric label value".
type series map[string]bool

var (
	seriesLine    = regexp.MustCompile(`(?m)^(\w+)(.*)$`)
	labelMatcher  = regexp.MustCompile(`(\w+)\s*[=!][=~]?\s*"([^"]*)"`)
	queryGrouping = regexp.MustCompile(`\b(by|on|without|ignoring) ?\(([^)]*)\)`)
	// queryWords are ranges, functions and operators: all words but metrics and labels.
	queryWords    = regexp.MustCompile(`\[[^]]*\]|\w+ *\(|\b(and|or|unless|offset)\b`)
	querySelector = regexp.MustCompile(`\b([a-zA-Z_]\w*)(\{[^}]*\})?`)
	labelInText   = regexp.MustCompile(`(?:\$labels\.|\{\{)(\w+)`)
)

func parseSeries(body string) series {
	s := series{}
	// Prometheus adds the metric up, and the labels job and instance.
	for _, line := range seriesLine.FindAllStringSubmatch(body+"\nup 1", -1) {
		s[line[1]] = true
		for _, label := range labelMatcher.FindAllStringSubmatch(line[2]+` job="" instance=""`, -1) {
			s[line[1]+" "+label[1]], s[line[1]+" "+label[1]+" "+label[2]] = true, true
		}
	}
	// A code is printed only after a request has ended with it.
	for code := connect.CodeCanceled; code <= connect.CodeUnauthenticated; code++ {
		s["edri_api_requests_total code "+code.String()] = true
	}
	return s
}

// lacks returns the missing metrics, labels and values of a query and of the text that shows
// its result. The labels of the result must belong to the query's first metric.
func (s series) lacks(query, text string) (missing []string) {
	need := func(parts ...string) {
		if key := strings.Join(parts, " "); !s[key] {
			missing = append(missing, key)
		}
	}
	selectors := querySelector.FindAllStringSubmatch(queryWords.ReplaceAllString(queryGrouping.ReplaceAllString(query, ""), " "), -1)
	if len(selectors) == 0 {
		return []string{query}
	}
	for _, selector := range selectors {
		need(selector[1])
		for _, label := range labelMatcher.FindAllStringSubmatch(selector[2], -1) {
			need(selector[1], label[1])
			for value := range strings.SplitSeq(label[2], "|") {
				if label[1] != "job" && !strings.HasPrefix(value, "$") {
					need(selector[1], label[1], value)
				}
			}
		}
	}
	first, groupings := selectors[0][1], queryGrouping.FindAllStringSubmatch(query, -1)
	for _, grouping := range groupings {
		for label := range strings.SplitSeq(grouping[2], ", ") {
			need(first, label)
		}
	}
	for _, label := range labelInText.FindAllStringSubmatch(text, -1) {
		need(first, label[1])
		if len(groupings) > 0 && groupings[0][1] == "by" && !slices.Contains(strings.Split(groupings[0][2], ", "), label[1]) {
			missing = append(missing, label[1]+" after "+groupings[0][0])
		}
	}
	return missing
}
