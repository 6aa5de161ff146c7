package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// as returns the flag with which a command acts as a new token with a role.
func (r *restorable) as(name, role string) (flag string) {
	r.Helper()
	_, token, _ := typeLine(r.T, r.address, "edri tokens create "+name)
	file := filepath.Join(r.TempDir(), name+".token")
	if err := os.WriteFile(file, []byte(token), 0o600); err != nil {
		r.Fatal(err)
	}
	r.says(exitOK, "roles bind token/"+name+" "+role)
	return " --token-file " + file
}

// prints compares all lines of a command's standard output with patterns.
func (r *restorable) prints(command string, lines ...string) {
	r.Helper()
	code, got, stderr := typeLine(r.T, r.address, "edri "+command)
	if want := "^" + strings.Join(lines, `\n`) + `\n$`; code != exitOK || !regexp.MustCompile(want).MatchString(got) {
		r.Errorf("%s: exit code %d, want %s:\n%s%s", command, code, want, got, stderr)
	}
}

func TestTheAuditShowsWhoAcceptedWhichRisks(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorable(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	ann, bob := r.as("ann", "oncall"), r.as("bob", "oncall")
	bank.deploy(r, "pay:ann", losesAnswerFor("ann"))
	for _, id := range []string{"safe", "one", "reset"} {
		r.says(6, "workflow start payroll --wait --id "+id)
	}
	r.says(exitOK, "workflow dismiss one")
	r.says(6, "workflow start payroll --wait --id bulk")
	bank.deploy(r, "pay:ann", losesAnswerFor(""))
	r.says(exitOK, "workflow start payroll --wait --id bulk")

	r.says(exitOK, "workflow retry safe --accept repeat"+ann) // it has no risk
	r.says(4, "workflow retry one --strict"+ann)
	r.says(exitOK, "workflow retry one --accept decided,undone"+ann) // it has only the first
	r.says(exitOK, "workflow reset reset --step pay"+ann)
	r.says(exitOK, "workflow retry-all payroll --accept replaced"+bob)
	r.prints("audit --type-prefix edri.control. --consistency linearizable",
		`\d+  \S+Z  token/ann +edri.control.risks_accepted +{"run":"one/\d+","risks":\["decided"\]}`,
		`\d+  \S+Z  token/ann +edri.control.risks_accepted +{"run":"reset/\d+","risks":\["repeat"\]}`,
		`\d+  \S+Z  token/bob +edri.control.retried +{"workflow":"payroll".*}`,
		`\d+  \S+Z  token/bob +edri.control.risks_accepted +{"run":"bulk/\d+","risks":\["replaced"\]}`,
		`\d+  \S+Z  - +edri.control.repair_ended +{"workflow":"payroll","repair":\d+,"startedBy":"token/bob","retried":1,"skipped":0,"left":0}`)
}

func TestTheAuditShowsTheRiskThatEndedAPause(t *testing.T) {
	slow.Test(t)
	r, bank := newRestorableWithOlderRuns(t), payrollBank{booked: map[string]string{}, stop: func() {}}
	ann := r.as("ann", "oncall")
	bank.deploy(r, "pay:ann pay:bob pay:cy", losesAnswerFor("bob"))
	r.says(6, "workflow start payroll --id p --wait")
	bank.deploy(r, "pay:ann pay:cy", losesAnswerFor(""))
	r.awaits(4, "workflow retry p --dry-run", "--accept repeat")
	r.says(exitOK, "workflow retry p --accept repeat")
	r.awaits(exitOK, "workflow show p", "or accept the risk")
	r.says(exitOK, "workflow retry p --accept repeat,replaced"+ann) // it has only the first
	r.prints("audit --actor token/ann --consistency linearizable", `.* edri.control.risks_accepted +{"run":"p/\d+","risks":\["repeat"\]}`)
}

func TestAQueryOfTheAuditStreamHasTheColumnsOfAnyQuery(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	r.says(exitOK, "roles bind token/bob reader"+r.as("ann", "admin"))
	const last, data = " --reverse --limit 1 --consistency linearizable", `{"principal":"token/bob","role":"reader"}`
	r.prints("events query --stream edri/audit"+last, `\d+  \S+Z  edri/audit @\d+  edri.role.bound  \S+  `+data)
	r.says(exitOK, "events query --stream edri/audit", "'edri audit' also shows who acted")
	r.prints("audit"+last, `\d+  \S+Z  token/ann +edri.role.bound +`+data)
	r.prints("audit -o jsonl"+last, regexp.QuoteMeta(strings.Split(r.says(exitOK, "events query --stream edri/audit -o jsonl"+last), "\n")[0]))
}

func TestTheAuditRefusesACallerWhoMayNotReadIt(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	reader := r.as("ann", "reader")
	r.says(exitOK, "audit"+r.as("root", "admin"), "token/ann")
	r.says(exitOK, "roles unbind anonymous admin")
	r.says(exitError, "audit"+reader, "token/ann may not read the stream edri/audit")
}
