package openruns

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// story is the life of one run of a workflow of the conformance suite.
type story struct {
	id, workflow, input string
	// aged runs get ten minutes before their acts, in which their steps use up their attempts.
	aged bool
	// before has the acts under the release, and after has today's acts.
	before, after []act
	// ended is true if the run need not be open in the recording. Today's acts open it again.
	ended bool
	// diverges lists the rules with which `edri workflow check` refuses the new code. Only the backup has such a run.
	diverges []int
	// rules5 and rules7 are the right ends: the status, the result or the error's type, and the ledger.
	// A run without an end is not recorded with these rules.
	rules5, rules7 string
	// rules5In replaces rules5 in the languages whose SDKs have their own behaviour under these rules.
	rules5In map[string]string
	// racing5 lists the entries of the ledger that may or may not be made under rules5.
	racing5 []string
}

const broken = `{"type": "broken", "final": false}`

var stories = []story{
	// Retries.
	{
		id: "retried-step", workflow: "retry", input: `3`, before: acts(retryStep),
		rules5: `completed "done" ["tried"]`, rules7: `completed "done" ["tried"]`,
	},
	{
		id: "retried-failure", workflow: "uncaught", input: broken, aged: true, before: acts(retryFailed), after: acts(complete("fail", `"fixed"`)),
		rules5: `completed "fixed" []`, rules7: `completed "fixed" []`,
	},
	{
		id: "retried-pause", workflow: "gate", input: `null`, aged: true, before: acts(retry), after: acts(complete("gate", `"opened"`)),
		rules5: `completed "opened" []`, rules7: `completed "opened" []`,
	},
	{
		id: "retried-today", workflow: "uncaught", input: broken, aged: true, ended: true, after: acts(retryFailed, complete("fail", `"fixed"`)),
		rules5: `completed "fixed" []`, rules7: `completed "fixed" []`,
	},

	// Resets.
	{
		id: "reset-saga", workflow: "saga", input: `null`, before: acts(reset(client.Reset{Seq: 2})), after: acts(signal("go", `"fail"`)),
		rules5: `failed rejected ["a","b","b","undo b","undo a"]`, rules7: `failed rejected ["a","b","b","undo b","undo a"]`,
	},
	{
		id: "reset-with-a-child", workflow: "strands", input: `""`, before: acts(reset(client.Reset{Step: "echo"})), after: acts(signal("fail", `null`)),
		rules5: `failed rejected ["a","b","a","b","undo"]`, rules7: `failed rejected ["a","b","undo b","undo a","a","b","undo b","undo a","undo"]`,
	},
	{
		id: "reset-with-a-spawn", workflow: "neighbour", input: `"protected"`, before: acts(reset(client.Reset{Step: "echo", Accept: workflows.RiskReplaced})),
		rules5: `completed 1 []`, rules7: `completed 1 []`,
	},
	{
		id: "reset-today", workflow: "strands", input: `""`, after: acts(reset(client.Reset{Step: "echo"}), signal("fail", `null`)),
		rules5: `failed rejected ["a","b","a","b","undo"]`, rules7: `failed rejected ["a","b","undo b","undo a","a","b","undo b","undo a","undo"]`,
	},

	// Answered updates.
	{
		id: "answered-updates", workflow: "counter", input: `10`,
		before: acts(update("add", `1`), update("add", `2`)), after: acts(update("add", `4`), signal("end", `null`)),
		rules5: `completed 17 [1,2,4]`, rules7: `completed 17 [1,2,4]`,
	},

	// Answers about changed calls. A run with rules 5 asks no question, so its history never has an answer.
	// It follows the new code, whatever a person has answered.
	{
		id: "answered-same-step", workflow: "edited", diverges: []int{5},
		input:  `{"old": [{"do": "flaky", "n": 99}], "new": [{"do": "flaky", "n": 3}, {"do": "record", "n": 5}]}`,
		before: acts(deploy, answer("flaky", workflows.SameWork)),
		rules5: `completed null ["tried",5]`, rules7: `completed null ["tried",5]`,
	},
	{
		id: "answered-other-step", workflow: "edited",
		input:  `{"old": [{"do": "flaky", "n": 99}], "new": [{"do": "record", "n": 1}, {"do": "go"}, {"do": "record", "n": 2}]}`,
		before: acts(deploy, answer("flaky", workflows.OtherWork)), after: acts(signal("go", `null`)),
		rules7: `completed null [1,2]`,
	},
	{
		id: "answered-other-wait", workflow: "edited",
		input:  `{"old": [{"do": "event", "n": 1}], "new": [{"do": "event", "n": 2}, {"do": "record", "n": 2}]}`,
		before: acts(deploy, answer("conform.paid", workflows.OtherWork)), after: acts(pay(2)),
		rules7: `completed null [2]`,
	},
	{
		id: "answered-other-child", workflow: "edited",
		input:  `{"old": [{"do": "child", "n": 100000}], "new": [{"do": "child", "n": 3600}]}`,
		before: acts(deploy, answer("sleep", workflows.OtherWork)),
		rules7: `completed null [true]`,
	},

	// Today's program is a deploy.
	{
		id: "changed-step", workflow: "edited", input: `{"old": [{"do": "flaky", "n": 99}], "new": [{"do": "flaky", "n": 2}]}`, diverges: []int{5, 7},
		rules5: `completed null ["tried"]`, rules7: `paused []`,
	},
	{
		id: "changed-child-with-a-stored-answer", workflow: "edited", diverges: []int{5, 7},
		input:  `{"old": [{"do": "child", "n": 3600}], "new": [{"do": "child", "n": 7200}]}`,
		before: acts(answerAhead("sleep", workflows.SameWork)),
		rules5: `completed null [true]`, rules7: `completed null [true]`,
	},
	{
		id: "new-version-block", workflow: "edited", input: `{"old": [{"do": "go"}], "new": [{"do": "version"}, {"do": "go"}]}`,
		after:  acts(signal("go", `null`)),
		rules5: `completed null [1]`, rules7: `completed null []`,
	},

	// Endings.
	{
		id: "failure-with-a-child", workflow: "strands", input: `""`, after: acts(signal("fail", `null`)),
		rules5: `failed rejected ["a","b","undo"]`, rules7: `failed rejected ["a","b","undo b","undo a","undo"]`,
	},
	{
		id: "cancel-with-a-child", workflow: "strands", input: `""`, after: acts(cancel),
		rules5: `canceled ["a","b","undo"]`, rules7: `canceled ["a","b","undo b","undo a","undo"]`,
		rules5In: map[string]string{"typescript": `canceled ["a","b","undo b","undo a","undo"]`},
		// The parent cancels its child without waiting for it, and its end terminates the child's compensations.
		racing5: []string{`"undo b"`, `"undo a"`},
	},
	{
		id: "cancel-with-an-awaited-child", workflow: "watches", input: `null`, after: acts(cancel),
		rules5: `canceled ["a","b","undo b","undo a"]`, rules7: `canceled ["a","b","undo b","undo a"]`,
	},
	{
		id: "timeout-of-a-child", workflow: "impatient", input: `"saga"`,
		rules5: `completed "edri.timeout" ["a","b"]`, rules7: `completed "edri.timeout" ["a","b","undo b","undo a"]`,
	},
	{
		id: "continue-with-a-child", workflow: "hands-over", input: `false`,
		rules5: `completed ["next"] ["a","b","next"]`, rules7: `completed ["next"] ["a","b","undo b","undo a","next"]`,
	},
	{
		id: "continued", workflow: "continue", input: `[]`,
		before: acts(signal("item", `"a"`)), after: acts(signal("item", `"b"`), signal("item", `"c"`)),
		rules5: `completed ["a","b","c"] []`, rules7: `completed ["a","b","c"] []`,
	},
	{
		id: "in-its-grace-period", workflow: "forgets", input: `"slow"`,
		rules7: `completed "done" []`,
	},
	{
		id: "open-step-at-the-end", workflow: "forgets", input: `"step"`, ended: true, after: acts(reset(client.Reset{Revision: 1})),
		rules5: `completed "done" []`, rules7: `completed "done" ["paid","paid"]`,
	},
	{
		id: "arguments-of-compensations", workflow: "seats", input: `null`, ended: true,
		after:  acts(reset(client.Reset{Revision: 1, Accept: workflows.RiskUndone})),
		rules5: `failed rejected [["b"],["a"],["b"],["a"]]`, rules7: `failed rejected [["b"],["a"],["b"],["a"]]`,
		rules5In: map[string]string{"python": `failed rejected [["b"],["b"],["b"],["b"]]`},
	},

	// Other waits.
	{
		id: "race-of-signals", workflow: "signal-race", input: `null`,
		after:  acts(signal("item", `"a"`), signal("item", `"b"`), signalIfOpen("item", `"c"`)),
		rules5: `completed ["a","b"] []`, rules7: `completed ["a","b"] []`,
		rules5In: map[string]string{"typescript": `completed ["a","c"] []`},
	},
	{
		id: "paused-with-a-late-signal", workflow: "patient", input: `null`, before: acts(pause, signal("go", `"in time"`)), after: acts(resume),
		rules5: `completed "in time" []`, rules7: `completed "in time" []`,
	},
	{
		id: "random", workflow: "random", input: `null`, after: acts(signal("go", `null`)),
		rules5: `completed true []`, rules7: `completed true []`,
	},
	{
		id: "heartbeats", workflow: "heartbeat", input: `null`,
		rules5: `completed 3 []`, rules7: `completed 3 []`,
	},
	{
		id: "branches", workflow: "order", input: `[3, 1, 2]`,
		rules5: `completed [1,2,3] [[1,2,3]]`, rules7: `completed [1,2,3] [[1,2,3]]`,
	},
}

// end returns the right end under some rules, or "" if the story is not told with them.
func (s story) end(language string, rules int) string {
	if rules == replayrules.HashedIDs {
		return cmp.Or(s.rules5In[language], s.rules5)
	}
	return s.rules7
}

// racing returns the entries of the ledger that end leaves out.
func (s story) racing(language string, rules int) []string {
	if rules == replayrules.HashedIDs && s.rules5In[language] == "" {
		return s.racing5
	}
	return nil
}

func storiesWith(rules int) []story {
	return slices.DeleteFunc(slices.Clone(stories), func(s story) bool { return s.end("", rules) == "" })
}
