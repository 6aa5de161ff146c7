package sdk_test

import (
	"slices"
	"strings"
)

// "command" is the command line, "process" a worker of edri worker run, and "node" a worker in a node's configuration.
var interfaces = []string{"go", "python", "typescript", "command", "console", "gateway", "process", "node", "http", "grpc"}

// A rule is one of the safe behaviors. The keys of its maps list interfaces, and "others" stands for all that no key names.
type rule struct {
	name     string
	check    func(ruleScene)   // runs for each interface that the maps do not name
	testedBy map[string]string // the test of a pair that needs a scene of its own
	cannot   map[string]string // why a pair cannot hold
}

// exception says why the rule's check does not run for an interface.
func (r rule) exception(face string) (reason string, excepted bool) {
	for _, name := range []string{face, "others"} {
		for faces, test := range r.testedBy {
			if slices.Contains(strings.Fields(faces), name) {
				return "see " + test, true
			}
		}
		for faces, reason := range r.cannot {
			if slices.Contains(strings.Fields(faces), name) {
				return reason, true
			}
		}
	}
	return "", false
}

type by = map[string]string

const noSuchCall = "it has no such call"

var rules = []rule{
	{name: "Empty values", check: ruleScene.emptyValueIsRefused, cannot: by{
		"grpc":         "protobuf cannot tell an empty string from a missing one, also in a procedure's JSON over HTTP",
		"console":      "an empty field of the search form is the way to set no condition",
		"process node": noSuchCall,
	}},
	{name: "Buckets", check: ruleScene.missingBucketIsAnError, cannot: by{
		"gateway": "a site names its buckets in its file",
	}},
	{name: "Duplicates", check: ruleScene.duplicateFailsItsCommit, cannot: by{
		"command console gateway": "it cannot commit an event together with other changes",
		"process node":            "a delivery takes effect once, so its effects may repeat an event",
	}},
	{name: "Subscriptions", check: ruleScene.storedEventsAreNotSkipped, cannot: by{
		"console gateway": "it creates no subscription",
		"process":         "it needs an existing subscription",
	}, testedBy: by{"node": "TODO"}},
	{name: "Lost events", check: ruleScene.lossRaisesAnAlarm, cannot: by{"console gateway": "it creates no subscription"}},
	{name: "Starts", check: ruleScene.startUsesNoOtherWorkflow, cannot: by{
		"console": "its starts never use an open run",
		"gateway": noSuchCall,
	}},
	{name: "Updates", check: ruleScene.updateIDKeepsItsName, cannot: by{"gateway process node": noSuchCall}},
	{name: "Handles of runs", check: ruleScene.handleFollowsItsRun, cannot: by{
		"http grpc":    "a number without the field follow names one run exactly, and the call fails with run_ended",
		"process node": "its signals name a run by its id alone",
		"gateway":      noSuchCall,
	}},
	{name: "Cron", check: ruleScene.cronStepFitsItsField, cannot: by{"console gateway process node": "it defines no schedule"}},
	{name: "Delayed events", check: ruleScene.secondReminderIsNotDropped, cannot: by{"console gateway": noSuchCall}},
	{name: "Reads", check: ruleScene.readIsLinearizable, cannot: by{
		"command console": "an operator must see a cluster without a majority, so it then shows the node's data, and says so",
		"gateway":         "a page is cached until its data changes, and a visitor's cookie makes it show the visitor's own writes",
		"process node":    "it reads only keys, and its get has no consistency but linearizable",
	}},
}
