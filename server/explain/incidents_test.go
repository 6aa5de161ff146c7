package explain

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// alarmsByIncident has an example of each alarm. The words in brackets stand in the file that raises it.
var alarmsByIncident = map[string][]string{
	NoLeader: nil,
	"restore": {
		`the cluster is [paused after a restore]; run`,
		`these nodes are 2 [separate clusters]`,
		`link hq [is paused: this cluster was restored]`,
		`subscription "a": [its push is paused] because`,
	},
	"archive": {
		`the archive [lacks the writes of the last] 2m: upload entries: no space left on device`,
		`the archive of n2 [lacks the leader's objects]`,
		`the archive gets no new writes, since the leader n1.ab [lacks the setting] 'archive'`,
		`[the archive fails]: upload a base: permission denied`,
	},
	"lost-events": {
		`subscription "a" has lost 3 events [to retention, from position] 1 to 3`,
		`link hq has lost at least 3 events to retention, from position 1 to 3`,
		`further subscriptions or links have lost events to retention`,
	},
	"dead-letters": {
		`subscription "a" [holds back] 3 events`,
		`subscription "a" has 2 [dead letter]s`,
	},
	"stuck-subscription": {
		`subscription "a" [has been stuck since] noon: events wait; it has no members`,
		`subscription "a" has been stuck since noon: events wait; [its target takes no events]`,
		`subscription "a" [is blocked by a missing permission]: events wait`,
		`2 [more subscriptions are] stuck`,
		`subscription "a" [has no free slot] for new tunnels`,
		`subscription "a": [its target takes no events]`,
		`subscription "a" skips 2 events [that its earlier filter selected]`,
		`subscription "a" [may have repeated the effects of a request]`,
	},
	"failing-runs": {
		`workflow w: 5 runs have failed[. The first is] o/1, with the error: n1 has 0 MiB free`,
		`workflows v, w: 5 runs have failed`,
		`workflow w, version 1: 2 [runs wait] for a worker`,
		`2 [more workflow alarms are] about runs`,
		`workflow w may be blocked by a missing permission: runs wait`,
		`workflow w is blocked by a missing permission: runs wait`,
		`schedule s is blocked by a missing permission: [its last action was refused]`,
		`schedule s does not fire because its previous run or request has not ended; [the request is at position] 7`,
		`schedule s does not fire because its queue or bucket is full`,
		`queue q: 2 runs and steps wait; [edri queues show names]`,
		`schedule s [does not fire as long as] its run is paused`,
		`1 schedule has waited 5m0s [for a canceled run to end]; the first schedule is s, its run goes on`,
		`[an abandoned step of workflow] w has succeeded`,
	},
	"stopped-link": {
		`link hq is down: no route`,
		`link hq has skipped 1 event [whose source and id]`,
		`link "hq" [cannot forward the requests]`,
	},
	"refused-webhooks": {
		`the gateway's route POST /x [refuses webhooks] with 401`,
	},
	"full-disk": {
		`n1.ab has 3 [MiB free], below its reserve`,
		`[the free space of] n1.ab is not known`,
		`[blobs use] 83% of their quota`,
	},
	"damage": {
		`[the states differ] at entry 9`,
		`members.json is damaged[; it was moved to] quarantine`,
	},
	"unhealthy-node": {
		`[the erasure of owner] customer/c-3 is blocked: it has 1 open run`,
		`[the erasure of an owner is blocked]`,
		`[the clock of] n1.ab is off by 1s`,
		`[the certificate of node] n1 expires`,
		`2 tokens [will expire soon]`,
		`n1.ab answers heartbeats, [but its log has been stuck] at entry 9`,
		`no such file[; retrying every] 5s`,
		`manager m[: it does not run]`,
	},
}

var repository = os.DirFS("../..")

func TestEveryAlarmHasItsPage(t *testing.T) {
	t.Parallel()
	var texts []string
	for want, examples := range alarmsByIncident {
		if _, err := fs.Stat(repository, IncidentPage(want)); err != nil {
			t.Error(err)
		}
		for _, example := range examples {
			text := strings.NewReplacer("[", "", "]", "").Replace(example)
			texts = append(texts, text)
			if got := incidentOf(text); got != want {
				t.Errorf("%s: got the page %q, want %q", text, got, want)
			}
		}
	}
	for _, kind := range alarmKinds {
		if !slices.ContainsFunc(texts, kind.pattern.MatchString) {
			t.Errorf("alarmsByIncident has no example of %s", kind.pattern)
		}
	}
}

// raisesAlarm matches code that gives an alarm its text, but not code that passes "what" on.
var raisesAlarm = regexp.MustCompile(`(\.Alarm|alarms\.raise)\(.*(Sprintf|"|String\(\))|PrivateAlarm\{(\n|Object|Text: (fmt|what \+|"))`)

func TestEveryFileThatRaisesAlarmsHasAnExample(t *testing.T) {
	t.Parallel()
	var phrases []string
	for _, examples := range alarmsByIncident {
		for _, match := range regexp.MustCompile(`\[(.+)\]`).FindAllStringSubmatch(strings.Join(examples, "\n"), -1) {
			phrases = append(phrases, match[1])
		}
	}
	files := 0
	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		if name == "bin" && entry.IsDir() {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil // other tests may remove their files meanwhile
		}
		source, err := fs.ReadFile(repository, name)
		if !strings.Contains(string(source), "larm") || !raisesAlarm.Match(source) {
			return err
		}
		files++
		if !slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(string(source), phrase) }) {
			t.Errorf("%s raises an alarm: give it a page, and an example in alarmsByIncident", name)
		}
		return nil
	})
	if err != nil || files < 15 {
		t.Errorf("found %d files that raise alarms: %v", files, err)
	}
}
