package guide

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// blocks are the blocks of the README, or of one page under docs/, that have the same kind, see kindOf.
type blocks struct{ page, kind string }

// runBy names the test that reads such blocks from their page and runs them.
var runBy = map[blocks]string{
	{"README.md", "sh"}:                  "TestWorkflowOfTheReadmeRuns",
	{"README.md", "python"}:              "TestWorkflowOfTheReadmeRuns",
	{"archive.md", "sh"}:                 "TestRehearsalsOfTheArchivePageRun",
	{"encryption.md", "sh"}:              "TestCommandsOfTheEncryptionPageRun",
	{"archive.md", "json"}:               "TestTheManualsLifecycleRuleEndsTheWarningAboutVersions",
	{"archive.md", "yaml"}:               "TestABucketWhoseKeyChangesUnderLoadIsRestoredWhole",
	{"delivery.md", "sh"}:                "TestCommandsOfTheUsersPagesRun",
	{"deploy.md", "sh"}:                  "TestKubernetesChaptersRun",
	{"deploy.md", "yaml"}:                "TestKubernetesChaptersRun",
	{"event-sourcing.md", "sh"}:          "TestCommandsOfTheUsersPagesRun",
	{"event-sourcing.md", "go"}:          "TestCodeOfTheEventSourcingPageIsTheExample",
	{"event-sourcing.md", "python"}:      "TestCodeOfTheEventSourcingPageIsTheExample",
	{"event-sourcing.md", "ts"}:          "TestCodeOfTheEventSourcingPageIsTheExample",
	{"gateway.md", "html"}:               "TestFragmentsOfTheGuideWork",
	{"gateway.md", "js"}:                 "TestFragmentsOfTheGuideWork",
	{"gateway.md", "json"}:               "TestFragmentsOfTheGuideWork",
	{"gateway.md", "nginx"}:              "TestASiteWorksBehindNginx",
	{"gateway.md", "sh"}:                 "TestCommandsOfTheUsersPagesRun",
	{"gateway.md", "yaml"}:               "TestFragmentsOfTheGuideWork",
	{"gateway-sockets.md", "js"}:         "TestFragmentsOfTheSocketsGuideWork",
	{"gateway-sockets.md", "json"}:       "TestFragmentsOfTheSocketsGuideWork",
	{"gateway-sockets.md", "sh"}:         "TestFragmentsOfTheSocketsGuideWork",
	{"gateway-sockets.md", "yaml"}:       "TestFragmentsOfTheSocketsGuideWork",
	{"gateway-sockets.md", "nginx"}:      "TestPhotoAndChatSurviveKills",
	{"history.md", "sh"}:                 "TestCommandsOfTheHistoryPageRun",
	{"history.md", "text"}:               "TestCommandsOfTheHistoryPageRun",
	{"history-reference.md", "sh"}:       "TestCommandsOfTheHistoryPageRun",
	{"export.md", "sh"}:                  "TestCommandsOfTheHistoryPageRun",
	{"export.md", "text"}:                "TestCommandsOfTheHistoryPageRun",
	{"read-models.md", "sh"}:             "TestCommandsOfTheHistoryPageRun",
	{"read-models.md", "text"}:           "TestCommandsOfTheHistoryPageRun",
	{"read-models.md", "sql"}:            "TestRecipesOfTheHistoryPageStayExact",
	{"read-models.md", "python"}:         "TestRecipesOfTheHistoryPageStayExact",
	{"host-protocol.md", "plain"}:        "TestTheConversationOfThePageTakesPlace",
	{"workflows-elsewhere.md", "js"}:     "TestTypeScriptWorkers",
	{"workflows-elsewhere.md", "python"}: "TestTypeScriptWorkers",
	{"workflows-elsewhere.md", "sh"}:     "TestTypeScriptWorkers",
	{"workflows-elsewhere.md", "text"}:   "TestTypeScriptWorkers",
	{"workflows-events.md", "python"}:    "TestEachSDKHandlesRunEventsWithTheRoleOfThePage",
	{"workflows-events.md", "ts"}:        "TestEachSDKHandlesRunEventsWithTheRoleOfThePage",
	{"workflows-events.md", "yaml"}:      "TestEachSDKHandlesRunEventsWithTheRoleOfThePage",
	{"workflows-events.md", "sh"}:        "TestRunEventsNeedThePermissionsOfThePage",
	{"workflows-operating.md", "nginx"}:  "TestAWorkerConnectsThroughNginx",
	{"http.md", "nginx"}:                 "TestCommandLineAndGoClientBehindNginx",
	{"http.md", "sh"}:                    "TestCommandsOfTheHTTPPageGetTheAnswersShown",
	{"import.md", "plain"}:               "TestCommandsOfTheUsersPagesRun",
	{"import.md", "sh"}:                  "TestCommandsOfTheUsersPagesRun",
	{"incidents", "sh"}:                  "TestCommandsOfTheOperationsGuideRun",
	{"production.md", "sh"}:              "TestTheProductionClusterIsRestoredFromItsArchiveAndSecrets",
	{"production.md", "yaml"}:            "TestTheProductionClusterIsRestoredFromItsArchiveAndSecrets",
	{"install.md", "sh"}:                 "TestFirstStepsRun",
	{"go.md", "go"}:                      "TestFirstStepsRun",
	{"go.md", "sh"}:                      "TestFirstStepsRun",
	{"go.md", "text"}:                    "TestFirstStepsRun",
	{"three-nodes.md", "sh"}:             "TestFirstStepsRun",
	{"three-nodes.md", "text"}:           "TestFirstStepsRun",
	{"keys.md", "sh"}:                    "TestCommandsOfTheUsersPagesRun",
	{"links.md", "mermaid"}:              "TestCommandsOfTheLinksPageRun",
	{"links.md", "sh"}:                   "TestCommandsOfTheLinksPageRun",
	{"links.md", "yaml"}:                 "TestCommandsOfTheLinksPageRun",
	{"new.md", "sh"}:                     "TestThreeCommandsLeadToPassingTestsAndAFinishedRun",
	{"new.md", "text"}:                   "TestThreeCommandsLeadToPassingTestsAndAFinishedRun",
	{"operations.md", "sh"}:              "TestCommandsOfTheOperationsGuideRun",
	{"operations.md", "yaml"}:            "TestCommandsOfTheOperationsGuideRun",
	{"output.md", "js"}:                  "TestTypeScriptWorkers",
	{"output.md", "python"}:              "TestTypeScriptWorkers",
	{"output.md", "sh"}:                  "TestTypeScriptWorkers",
	{"output.md", "text"}:                "TestTypeScriptWorkers",
	{"output.md", "yaml"}:                "TestTypeScriptWorkers",
	{"push.md", "sh"}:                    "TestCommandsOfTheUsersPagesRun",
	{"push.md", "yaml"}:                  "TestCommandsOfTheUsersPagesRun",
	{"python.md", "python"}:              "TestSDK",
	{"python.md", "sh"}:                  "TestSDK",
	{"python.md", "text"}:                "TestSDK",
	{"queues.md", "python"}:              "TestPythonWorkflowsOnVirtualTime",
	{"queues.md", "ts"}:                  "TestTypeScriptWorkers",
	{"queues.md", "sh"}:                  "TestCommandsOfTheUsersPagesRun",
	{"python-workflows.md", "python"}:    "TestPythonWorkflowsPageRuns",
	{"python-workflows.md", "sh"}:        "TestPythonWorkflowsPageRuns",
	{"python-workflows.md", "text"}:      "TestPythonWorkflowsPageRuns",
	{"recipes", "go"}:                    "TestPagesShowThePrograms",
	{"recipes", "js"}:                    "TestPagesShowThePrograms",
	{"recipes", "python"}:                "TestPagesShowThePrograms",
	{"recipes", "sql"}:                   "TestPagesShowThePrograms",
	{"recipes", "ts"}:                    "TestPagesShowThePrograms",
	{"recipes", "sh"}:                    "TestRecipesSurviveAKilledWorker",
	{"recipes", "text"}:                  "TestRecipesSurviveAKilledWorker",
	{"reference.md", "sh"}:               "TestCommandsOfTheOperationsGuideRun",
	{"schedules.md", "sh"}:               "TestCommandsOfTheUsersPagesRun",
	{"sdk-uploads.md", "js"}:             "TestTypeScriptWorkers",
	{"sdk-uploads.md", "python"}:         "TestTypeScriptWorkers",
	{"sdk-uploads.md", "sh"}:             "TestTypeScriptWorkers",
	{"sdk-uploads.md", "yaml"}:           "TestTypeScriptWorkers",
	{"security.md", "sh"}:                "TestCommandsOfTheSecurityPageRun",
	{"security.md", "yaml"}:              "TestCommandsOfTheSecurityPageRun",
	{"teams.md", "python"}:               "TestTwoTeamsShareAClusterAndSeeOnlyTheirOwnData",
	{"teams.md", "sh"}:                   "TestTwoTeamsShareAClusterAndSeeOnlyTheirOwnData",
	{"teams.md", "yaml"}:                 "TestTwoTeamsShareAClusterAndSeeOnlyTheirOwnData",
	{"tour.md", "sh"}:                    "TestCommandsOfTheTourRun",
	{"traces.md", "js"}:                  "TestTypeScriptWorkers",
	{"traces.md", "python"}:              "TestPythonMakesSpans",
	{"traces.md", "sh"}:                  "TestCommandsOfTheTracesPageRun",
	{"tunnels.md", "sh"}:                 "TestCommandsOfTheTunnelsPageRun",
	{"tunnels.md", "yaml"}:               "TestCommandsOfTheTunnelsPageRun",
	{"types.md", "plain"}:                "TestCommandsOfTheUsersPagesRun",
	{"types.md", "sh"}:                   "TestCommandsOfTheUsersPagesRun",
	{"types.md", "yaml"}:                 "TestCommandsOfTheUsersPagesRun",
	{"typescript.md", "sh"}:              "TestSDK",
	{"typescript.md", "text"}:            "TestSDK",
	{"typescript.md", "ts"}:              "TestSDK",
	{"typescript-workflows.md", "js"}:    "TestTypeScriptWorkers",
	{"typescript-workflows.md", "sh"}:    "TestTypeScriptWorkers",
	{"typescript-workflows.md", "text"}:  "TestTypeScriptWorkers",
	{"typescript-workflows.md", "ts"}:    "TestTypeScriptWorkers",
	{"upgrades.md", "sh"}:                "TestCommandsOfTheOperationsGuideRun",
	{"webhooks.md", "sh"}:                "TestCommandsOfTheUsersPagesRun",
	{"webhooks.md", "yaml"}:              "TestCommandsOfTheUsersPagesRun",
	{"worker-protocol.md", "plain"}:      "TestConversationOfTheGuideIsTrue",
	{"workflows-operating.md", "sh"}:     "TestCommandsOfTheUsersPagesRun",
	{"workflows-operating.md", "edri"}:   "TestCommandsThatRepairARunWork",
	{"workflows.md", "sh"}:               "TestCommandsOfTheUsersPagesRun",
}

// notRun has the reason why no test runs such blocks.
var notRun = map[blocks]string{
	{"reference", "sh"}:                 "the examples of --help; TestReferenceOfCommands checks their flags",
	{"reference", "text"}:               "the tables of --help",
	{"README.md", "make"}:               "they build, test and load for minutes; TestMakeCommandsOfTheDocsAreValid reads them",
	{"performance.md", "make"}:          "they download other systems and measure for minutes; TestMakeCommandsOfTheDocsAreValid reads them",
	{"concepts.md", "plain"}:            "a picture",
	{"workflows-reference.md", "plain"}: "a filter that TestFilterOfTheGuideIsValid reads",
}

var shellCommand = regexp.MustCompile(`(?m)^(?:\$ )?(edri|edri-server|curl|grpcurl|go|make|python3|node|npm|\./\S+) `)

// kindOf returns the language of a block. If it has none, its kind is the name of its first command, or
// "plain" for data and output.
func kindOf(b Block) string {
	if b.Language != "" {
		return b.Language
	}
	if match := shellCommand.FindStringSubmatch(strings.Join(b.Lines, "\n")); match != nil {
		return match[1]
	}
	return "plain"
}

// A test runs each block from its page, or the block is a part of a Go test or of an example.
func TestEveryCommandAndProgramOfTheDocsHasATest(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	sources := readFiles(t, repository, ".go")
	maps.DeleteFunc(sources, func(name, _ string) bool {
		return !strings.HasSuffix(name, "_test.go") && !strings.HasPrefix(name, "examples/")
	})
	code := strings.Join(slices.Collect(maps.Values(sources)), "")
	unused := maps.Clone(runBy)
	maps.Copy(unused, notRun)
	for name, text := range readFiles(t, repository, ".md") {
		page, ok := strings.CutPrefix(name, "docs/")
		if !ok && name != "README.md" {
			continue
		}
		page, _, _ = strings.Cut(page, "/") // a folder counts as one page
		chapters, err := parse(text)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, chapter := range chapters {
			for _, b := range chapter.Blocks {
				key := blocks{page, kindOf(b)}
				delete(unused, key)
				switch {
				case runBy[key] != "", notRun[key] != "":
				case key.kind != "go":
					t.Errorf("%s:%d: no test runs this block of %s: write one, and add it to runBy", name, b.Line, key.kind)
				case !strings.Contains(code, strings.Join(b.Lines, "\n")+"\n"):
					t.Errorf("%s:%d: this code is in no test and no example", name, b.Line)
				}
			}
		}
	}
	for key, test := range runBy {
		if !strings.Contains(code, "\nfunc "+test+"(") {
			t.Errorf("%s: its test %s does not exist", key.page, test)
		}
	}
	for key := range unused {
		t.Errorf("%s has no block of %s: remove its row", key.page, key.kind)
	}
}
