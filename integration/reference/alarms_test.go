package reference

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

var (
	raisesAlarm = regexp.MustCompile(`\.(Alarm|PrivateAlarm|Raise|raise)\(|\bcore\.(PrivateAlarm\{|AlarmAbout\()`)
	alarmSource = regexp.MustCompile(`<!-- (.+) -->`)
	placeholder = regexp.MustCompile(`\b[A-Z]+\b|…`)
)

// An alarm is a free text, so no list of alarms exists in the code. Each entry of the page names its source
// files, which must contain the words of its heading. The generated list of the calls that raise alarms
// changes with each new call.
func TestReferenceOfAlarms(t *testing.T) {
	t.Parallel()
	page, _, _ := split(t, "alarms.md", "calls")
	// These files only pass on the alarms of other files.
	described := map[string]bool{"consensus/node_status.go": true, "consensus/internal/shared/alarms.go": true, "core/private_alarm.go": true}
	for heading, text := range describedItems(page) {
		files := alarmSource.FindStringSubmatch(text)
		if files == nil || files[0] == text {
			t.Fatalf("the alarm %q lacks its description or its source files", heading)
		}
		var code string
		for file := range strings.FieldsSeq(files[1]) {
			described[file] = true
			code += read(t, file)
		}
		for _, words := range placeholder.Split(heading, -1) {
			if !strings.Contains(code, strings.Trim(words, " :,")) {
				t.Errorf("the alarm %q: %s lacks the words %q", heading, files[1], words)
			}
		}
	}
	calls := map[string]int{}
	for _, pattern := range []string{"*/*.go", "*/*/*.go", "*/*/*/*.go"} {
		for file, text := range sources(t, pattern) {
			if !strings.Contains(text, "larm") || !raisesAlarm.MatchString(text) {
				continue
			}
			calls[file] = len(raisesAlarm.FindAllString(text, -1))
			if !described[file] {
				t.Errorf("%s raises an alarm: describe it in docs/reference/alarms.md", file)
			}
		}
	}
	list, err := yaml.Marshal(calls)
	if err != nil {
		t.Fatal(err)
	}
	Check(t, "alarms.md", "calls", "<!-- If a number grows, describe the new alarm above.\n"+string(list)+"-->")
	Check(t, "alarms.md", "alerts", prometheusAlerts(t))
}

var (
	optionalLabel = regexp.MustCompile(`\{\{ with .*?\{\{ else \}\}(.*?)\{\{ end \}\}`)
	alertLabel    = regexp.MustCompile(`\{\{ \$(?:labels\.)?(\w+).*?\}\}`)
	labelWords    = map[string]string{"job": "the cluster", "instance": "a node", "member": "a node", "limit": "a connection limit", "value": "N", "link": "NAME", "subscription": "NAME"}
)

func prometheusAlerts(t *testing.T) string {
	t.Helper()
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert               string
				Labels, Annotations map[string]string
			}
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "deploy/prometheus/alerts.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			summary := optionalLabel.ReplaceAllString(rule.Annotations["summary"], "$1")
			summary = alertLabel.ReplaceAllStringFunc(summary, func(label string) string {
				if strings.Contains(label, "humanizeDuration") {
					return "far"
				}
				return labelWords[alertLabel.FindStringSubmatch(label)[1]]
			})
			runbook := strings.TrimSuffix(path.Base(rule.Annotations["runbook_url"]), ".html")
			fmt.Fprintf(&out, "### `%s`\n\n%s\n\n- Severity: %s\n- Runbook: [%s](../incidents/%s.md)\n\n",
				rule.Alert, Sentence(t, rule.Alert, summary), rule.Labels["severity"], strings.ReplaceAll(runbook, "-", " "), runbook)
		}
	}
	return out.String()
}
