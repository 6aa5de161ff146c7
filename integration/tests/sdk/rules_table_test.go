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

const (
	noSuchCall = "it has no such call"
	noCode     = "it runs no workflow code and no steps"
	noPages    = "it serves no pages"
)

// ofWorkflows is a rule that one piece of Go code decides for all languages: the host of Python and TypeScript uses it too.
func ofWorkflows(name, test string) rule {
	return rule{name: name, testedBy: by{"go python typescript": test}, cannot: by{"others": noCode}}
}

func ofLanguage(name, language, test string) rule {
	return rule{name: name, testedBy: by{language: test}, cannot: by{"others": "the fault lies in a feature of that language"}}
}

func ofSites(name, test string) rule {
	return rule{name: name, testedBy: by{"gateway": test}, cannot: by{"others": noPages}}
}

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
	}, testedBy: by{"node": "TestANewWorkerMustSayWhereItBeginsIfStoredEventsMatch"}},
	{name: "Lost events", check: ruleScene.lossRaisesAnAlarm, cannot: by{"console gateway": "it creates no subscription"}},
	{name: "Starts", check: ruleScene.startUsesNoOtherWorkflow, cannot: by{
		"console": "its starts never use an open run",
		"gateway": noSuchCall,
	}},
	{name: "Updates", check: ruleScene.updateIDKeepsItsName, cannot: by{
		"gateway process node": noSuchCall,
		"console":              "a person cannot choose the id of an update",
	}},
	{name: "Handles of runs", check: ruleScene.handleFollowsItsRun, cannot: by{
		"http grpc":    "a number without the field follow names one run exactly, and the call fails with run_ended",
		"process node": "its signals name a run by its id alone",
		"gateway":      noSuchCall,
	}},
	{name: "Cron", check: ruleScene.cronStepFitsItsField, cannot: by{"console gateway process node": "it defines no schedule"}},
	{name: "Delayed events", check: ruleScene.secondReminderIsNotDropped, cannot: by{"console gateway": noSuchCall}},
	{name: "Retries of kept tunnels", check: ruleScene.commandNeverMixesTwoAnswers, testedBy: by{
		"go": "TestDrawnConversationsInGo", "python": "TestDrawnConversationsInPython", "typescript": "playsDrawnConversations",
		"process node": "workerHasItsRepliesCompared", "gateway": "TestKeptTunnelsRestartAndFinish",
	}, cannot: by{"console": noSuchCall, "http grpc": "the handler's SDK compares the replies, and not the node"}},
	{name: "Reads", check: ruleScene.readIsLinearizable, cannot: by{
		"command console": "an operator must see a cluster without a majority, so it then shows the node's data, and says so",
		"gateway":         "a page is cached until its data changes, and a visitor's cookie makes it show the visitor's own writes",
		"process node":    "it reads only keys, and its get has no consistency but linearizable",
	}},

	{name: "Mistakes", testedBy: by{
		"go": "TestLossyValuesAreRefused", "python": "test_mistakes_are_errors", "typescript": "mistakes of a client",
	}, cannot: by{"others": "it gets JSON or text, and no values of a language that it could lose or misread"}},
	{name: "Deleted subscriptions", testedBy: by{
		"go process": "TestADeletedSubscriptionEndsOnlyItsManager", "node": "TestAWorkerGetsOnlyNewEventsAfterADeletion",
		"python": "test_a_deleted_subscription_ends_only_its_handler", "typescript": "deleted subscriptions",
	}, cannot: by{"others": "it has one subscription for each call, or none"}},
	{name: "Hung handlers", testedBy: by{
		"go": "TestConsumeDoesNotWaitForHungHandlers", "python": "test_consume_raises_if_all_handlers_hang", "typescript": "hung handlers",
		"process node": "TestAWorkerProcessThatDoesNotAnswerIsKilledWithItsGroup",
	}, cannot: by{"others": "it runs no handlers"}},
	{name: "Watches", testedBy: by{
		"go": "TestAWatchReportsEveryLaterWrite", "python": "test_a_watch_sees_the_writes_before_its_first_iteration",
		"typescript": "writes before a watch's first iteration",
	}, cannot: by{"others": "its watch begins with its request, or it has none"}},
	{name: "Following", testedBy: by{"python": "test_follow_ends_with_its_client", "typescript": "follow after its client is closed"},
		cannot: by{"others": "its tail ends with its context or its connection"}},
	ofLanguage("Waits for a subscription", "python", "test_a_wait_lists_earlier_losses"),
	{name: "Queues", testedBy: by{
		"go": "TestAWorkerAppliesItsQueueLimitsWhenItStarts", "python": "test_the_limits_of_queues_apply_when_a_worker_starts",
		"typescript": `withClient("queues"`,
	}, cannot: by{"others": noCode}},
	{name: "Commits in kept tunnels", testedBy: by{
		"go": "TestDrawnConversationsInGo", "python": "TestDrawnConversationsInPython", "typescript": "playsDrawnConversations",
		"process node": "workerMustSayWhatItsCommitCovers",
	}, cannot: by{"others": "it commits no effects in a tunnel"}},
	{name: "Closing a kept tunnel", testedBy: by{
		"go": "TestDrawnConversationsInGo", "python": "TestDrawnConversationsInPython", "typescript": "playsDrawnConversations",
		"gateway": "TestKeptTunnelsRestartAndFinish",
	}, cannot: by{
		"command console": "an interrupt and the button mean to abort the tunnel",
		"http grpc":       "the end of the input and the abort are two messages, so nothing is chosen by default",
		"process node":    "it opens no tunnels",
	}},

	ofWorkflows("Deploys", "removed-wait-is-other-work"),
	ofWorkflows("Permits of paused runs", "TestARunThatADeployPausesFreesItsPermitsOnlyWithRules7"),
	ofWorkflows("Signals in a replay", "TestAReplayThatTakesOtherSignalsPausesItsRun"),
	ofWorkflows("Version blocks", "version-before-a-wait-is-old"),
	ofWorkflows("Open work of a run that succeeds", "settle-open-step"),
	ofWorkflows("Children of a run that fails", "settle-failure-cancels-a-child"),
	ofWorkflows("Timeouts of runs", "settle-timeout-compensates"),
	ofWorkflows("Terminated runs", "TestATerminationListsTheOpenCalls"),
	ofWorkflows("Queued steps in a divergence", "TestADivergenceNamesAQueuedStep"),
	ofWorkflows("Large results of steps", "settle-large-result-pauses"),
	ofWorkflows("Spawns", "TestASpawnUsesARunThatIsBeingCanceledOnlyWithOlderRules"),
	ofWorkflows("Errors of steps", "reject-ends-attempts"),
	{name: "Failures of background tasks", testedBy: by{
		"go": "TestTheUnreadFailureOfABranchIsListed", "python": "test_the_unread_failure_of_a_task_is_listed",
		"typescript": "the unread failure of a promise",
	}, cannot: by{"others": noCode}},
	{name: "Heartbeats", testedBy: by{
		"go": "TestAStepStopsIfItsWorkerIsCutOff", "python": "test_a_step_stops_if_its_worker_hears_no_node", "typescript": "a worker that hears no node",
	}, cannot: by{"others": noCode}},
	{name: "Canceled loops", testedBy: by{"python": "test_a_canceled_loop_starts_no_step", "typescript": "a canceled loop starts no step"},
		cannot: by{"go": "each call takes the canceled context", "others": noCode}},
	ofLanguage("Signals in TypeScript", "typescript", "signals in races"),
	ofLanguage("Results of TypeScript steps", "typescript", "effects that a step returns"),
	ofLanguage("Compensations in Python", "python", "test_a_compensation_gets_its_arguments_as_they_were_registered"),
	ofLanguage("Cleanup in Python", "python", "test_an_except_that_ends_in_any_raise_is_cleanup"),
	ofLanguage("Pydantic", "python", "test_models_keep_their_unset_fields_inside_a_run"),

	ofSites("Statuses under with", "TestAnErrorStatusUnderWithIsThePagesStatus"),
	ofSites("Optional requests without their cookie", "TestAnOptionalRequestWithoutItsCookieIsSkipped"),
	ofSites("Static files", "TestAGuardThatRefusesAnIndexFileRefusesItsFolder"),
	ofSites("Empty inputs of a form", "TestAnEmptyInputKeepsItsIndexInAnArray"),
}
