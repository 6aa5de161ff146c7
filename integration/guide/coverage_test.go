package guide

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// blocks are the blocks of the README, the changelog or one page under docs/, that have the same kind, see kindOf.
type blocks struct{ page, kind string }

// runBy names the test that reads such blocks from their page and runs them.
var runBy = map[blocks]string{
	{"README.md", "sh"}:                              "TestWorkflowOfTheReadmeRuns",
	{"README.md", "python"}:                          "TestWorkflowOfTheReadmeRuns",
	{"operate/backup/archive.md", "sh"}:              "TestRehearsalsOfTheArchivePageRun",
	{"operate/security/encryption.md", "sh"}:         "TestCommandsOfTheEncryptionPageRun",
	{"operate/backup/archive.md", "json"}:            "TestTheManualsLifecycleRuleEndsTheWarningAboutVersions",
	{"operate/backup/archive.md", "yaml"}:            "TestABucketWhoseKeyChangesUnderLoadIsRestoredWhole",
	{"guides/delivery/subscriptions.md", "sh"}:       "TestCommandsOfTheUsersPagesRun",
	{"operate/deploy/compose.md", "sh"}:              "TestKubernetesChaptersRun",
	{"operate/deploy/compose.md", "yaml"}:            "TestKubernetesChaptersRun",
	{"guides/events/event-sourcing.md", "sh"}:        "TestCommandsOfTheUsersPagesRun",
	{"guides/events/event-sourcing.md", "go"}:        "TestCodeOfTheEventSourcingPageIsTheExample",
	{"guides/events/event-sourcing.md", "python"}:    "TestCodeOfTheEventSourcingPageIsTheExample",
	{"guides/events/event-sourcing.md", "ts"}:        "TestCodeOfTheEventSourcingPageIsTheExample",
	{"web/gateway.md", "html"}:                       "TestFragmentsOfTheGuideWork",
	{"web/gateway.md", "js"}:                         "TestFragmentsOfTheGuideWork",
	{"web/gateway.md", "json"}:                       "TestFragmentsOfTheGuideWork",
	{"web/gateway.md", "nginx"}:                      "TestASiteWorksBehindNginx",
	{"web/gateway.md", "sh"}:                         "TestCommandsOfTheUsersPagesRun",
	{"web/gateway.md", "yaml"}:                       "TestFragmentsOfTheGuideWork",
	{"web/sockets.md", "js"}:                         "TestFragmentsOfTheSocketsGuideWork",
	{"web/sockets.md", "json"}:                       "TestFragmentsOfTheSocketsGuideWork",
	{"web/sockets.md", "sh"}:                         "TestFragmentsOfTheSocketsGuideWork",
	{"web/sockets.md", "yaml"}:                       "TestFragmentsOfTheSocketsGuideWork",
	{"web/sockets.md", "nginx"}:                      "TestPhotoAndChatSurviveKills",
	{"guides/events/history.md", "sh"}:               "TestCommandsOfTheHistoryPageRun",
	{"guides/events/history.md", "text"}:             "TestCommandsOfTheHistoryPageRun",
	{"reference/data/where.md", "sh"}:                "TestCommandsOfTheHistoryPageRun",
	{"operate/data/export.md", "sh"}:                 "TestCommandsOfTheHistoryPageRun",
	{"CHANGELOG.md", "sh"}:                           "TestCommandsOfTheHistoryPageRun",
	{"operate/data/export.md", "text"}:               "TestCommandsOfTheHistoryPageRun",
	{"guides/events/read-models.md", "sh"}:           "TestCommandsOfTheHistoryPageRun",
	{"guides/events/read-models.md", "text"}:         "TestCommandsOfTheHistoryPageRun",
	{"guides/events/read-models.md", "sql"}:          "TestRecipesOfTheHistoryPageStayExact",
	{"guides/events/read-models.md", "python"}:       "TestRecipesOfTheHistoryPageStayExact",
	{"internals/host-protocol.md", "plain"}:          "TestTheConversationOfThePageTakesPlace",
	{"guides/workflows/other-workers.md", "js"}:      "TestTypeScriptWorkers",
	{"guides/workflows/other-workers.md", "python"}:  "TestTypeScriptWorkers",
	{"guides/workflows/other-workers.md", "sh"}:      "TestTypeScriptWorkers",
	{"guides/workflows/other-workers.md", "text"}:    "TestTypeScriptWorkers",
	{"guides/workflows/run-events.md", "python"}:     "TestEachSDKHandlesRunEventsWithTheRoleOfThePage",
	{"guides/workflows/run-events.md", "ts"}:         "TestEachSDKHandlesRunEventsWithTheRoleOfThePage",
	{"guides/workflows/run-events.md", "yaml"}:       "TestEachSDKHandlesRunEventsWithTheRoleOfThePage",
	{"guides/workflows/run-events.md", "sh"}:         "TestRunEventsNeedThePermissionsOfThePage",
	{"operate/workflows/inspect.md", "nginx"}:        "TestAWorkerConnectsThroughNginx",
	{"guides/protocols/http.md", "nginx"}:            "TestCommandLineAndGoClientBehindNginx",
	{"guides/protocols/http.md", "sh"}:               "TestCommandsOfTheHTTPPageGetTheAnswersShown",
	{"operate/data/import.md", "plain"}:              "TestCommandsOfTheUsersPagesRun",
	{"operate/data/import.md", "sh"}:                 "TestCommandsOfTheUsersPagesRun",
	{"operate/data/owners.md", "sh"}:                 "TestCommandsOfTheOperationsGuideRun",
	{"incidents", "sh"}:                              "TestCommandsOfTheOperationsGuideRun",
	{"operate/production.md", "sh"}:                  "TestTheProductionClusterIsRestoredFromItsArchiveAndSecrets",
	{"operate/production.md", "yaml"}:                "TestTheProductionClusterIsRestoredFromItsArchiveAndSecrets",
	{"start/install.md", "sh"}:                       "TestFirstStepsRun",
	{"start/install-server.md", "sh"}:                "TestPackagesRunTheTourUpgradeAndLeaveTheData",
	{"go/events.md", "go"}:                           "TestFirstStepsRun",
	{"go/events.md", "sh"}:                           "TestFirstStepsRun",
	{"go/events.md", "text"}:                         "TestFirstStepsRun",
	{"go/quickstart.md", "go"}:                       "TestFirstStepsRun",
	{"go/quickstart.md", "sh"}:                       "TestFirstStepsRun",
	{"go/quickstart.md", "text"}:                     "TestFirstStepsRun",
	{"start/three-nodes.md", "sh"}:                   "TestFirstStepsRun",
	{"start/three-nodes.md", "text"}:                 "TestFirstStepsRun",
	{"guides/blobs.md", "js"}:                        "TestTypeScriptWorkers",
	{"guides/blobs.md", "python"}:                    "TestTypeScriptWorkers",
	{"guides/blobs.md", "sh"}:                        "TestTypeScriptWorkers",
	{"guides/blobs.md", "yaml"}:                      "TestTypeScriptWorkers",
	{"guides/personal-data.md", "python"}:            "TestThePageOnPersonalDataRuns",
	{"guides/personal-data.md", "sh"}:                "TestThePageOnPersonalDataRuns",
	{"guides/personal-data.md", "yaml"}:              "TestThePageOnPersonalDataRuns",
	{"guides/keys.md", "sh"}:                         "TestCommandsOfTheUsersPagesRun",
	{"operate/links/replicate.md", "mermaid"}:        "TestCommandsOfTheLinksPageRun",
	{"operate/links/replicate.md", "sh"}:             "TestCommandsOfTheLinksPageRun",
	{"operate/links/replicate.md", "yaml"}:           "TestCommandsOfTheLinksPageRun",
	{"start/new.md", "sh"}:                           "TestThreeCommandsLeadToPassingTestsAndAFinishedRun",
	{"start/new.md", "text"}:                         "TestThreeCommandsLeadToPassingTestsAndAFinishedRun",
	{"operate/nodes/start-stop.md", "sh"}:            "TestCommandsOfTheOperationsGuideRun",
	{"operate/nodes/start-stop.md", "yaml"}:          "TestCommandsOfTheOperationsGuideRun",
	{"operate/backup/files.md", "sh"}:                "TestCommandsOfTheOperationsGuideRun",
	{"operate/data/retention.md", "sh"}:              "TestCommandsOfTheOperationsGuideRun",
	{"operate/subscriptions.md", "sh"}:               "TestCommandsOfTheOperationsGuideRun",
	{"reference/configuration.md", "sh"}:             "TestCommandsOfTheOperationsGuideRun",
	{"reference/configuration.md", "yaml"}:           "TestCommandsOfTheOperationsGuideRun",
	{"guides/workflows/output.md", "js"}:             "TestTypeScriptWorkers",
	{"guides/workflows/output.md", "python"}:         "TestTypeScriptWorkers",
	{"guides/workflows/output.md", "sh"}:             "TestTypeScriptWorkers",
	{"guides/workflows/output.md", "text"}:           "TestTypeScriptWorkers",
	{"guides/workflows/output.md", "yaml"}:           "TestTypeScriptWorkers",
	{"guides/delivery/push.md", "sh"}:                "TestCommandsOfTheUsersPagesRun",
	{"guides/delivery/push.md", "yaml"}:              "TestCommandsOfTheUsersPagesRun",
	{"python/events.md", "python"}:                   "TestSDK",
	{"python/events.md", "sh"}:                       "TestSDK",
	{"python/events.md", "text"}:                     "TestSDK",
	{"guides/workflows/queues.md", "python"}:         "TestPythonWorkflowsOnVirtualTime",
	{"guides/workflows/queues.md", "ts"}:             "TestTypeScriptWorkers",
	{"guides/workflows/queues.md", "sh"}:             "TestCommandsOfTheUsersPagesRun",
	{"python/quickstart.md", "python"}:               "TestPythonWorkflowsPageRuns",
	{"python/quickstart.md", "sh"}:                   "TestPythonWorkflowsPageRuns",
	{"python/quickstart.md", "text"}:                 "TestPythonWorkflowsPageRuns",
	{"recipes", "js"}:                                "TestPagesShowThePrograms",
	{"recipes", "python"}:                            "TestPagesShowThePrograms",
	{"recipes", "sql"}:                               "TestPagesShowThePrograms",
	{"recipes", "ts"}:                                "TestPagesShowThePrograms",
	{"recipes", "sh"}:                                "TestRecipesSurviveAKilledWorker",
	{"recipes", "text"}:                              "TestRecipesSurviveAKilledWorker",
	{"reference/exit-codes.md", "sh"}:                "TestCommandsOfTheOperationsGuideRun",
	{"guides/schedules.md", "sh"}:                    "TestCommandsOfTheUsersPagesRun",
	{"web/sdk-uploads.md", "js"}:                     "TestTypeScriptWorkers",
	{"web/sdk-uploads.md", "python"}:                 "TestTypeScriptWorkers",
	{"web/sdk-uploads.md", "sh"}:                     "TestTypeScriptWorkers",
	{"web/sdk-uploads.md", "yaml"}:                   "TestTypeScriptWorkers",
	{"operate/security/tls.md", "sh"}:                "TestCommandsOfTheSecurityPageRun",
	{"operate/security/tls.md", "yaml"}:              "TestCommandsOfTheSecurityPageRun",
	{"operate/security/teams.md", "python"}:          "TestTwoTeamsShareAClusterAndSeeOnlyTheirOwnData",
	{"operate/security/teams.md", "sh"}:              "TestTwoTeamsShareAClusterAndSeeOnlyTheirOwnData",
	{"operate/security/teams.md", "yaml"}:            "TestTwoTeamsShareAClusterAndSeeOnlyTheirOwnData",
	{"start/tour.md", "sh"}:                          "TestCommandsOfTheTourRun",
	{"operate/traces.md", "js"}:                      "TestTypeScriptWorkers",
	{"operate/traces.md", "python"}:                  "TestPythonMakesSpans",
	{"operate/traces.md", "sh"}:                      "TestCommandsOfTheTracesPageRun",
	{"guides/delivery/tunnels.md", "sh"}:             "TestCommandsOfTheTunnelsPageRun",
	{"guides/delivery/tunnels.md", "yaml"}:           "TestCommandsOfTheTunnelsPageRun",
	{"guides/events/types.md", "plain"}:              "TestCommandsOfTheUsersPagesRun",
	{"guides/events/types.md", "sh"}:                 "TestCommandsOfTheUsersPagesRun",
	{"guides/events/types.md", "yaml"}:               "TestCommandsOfTheUsersPagesRun",
	{"typescript/events.md", "sh"}:                   "TestSDK",
	{"typescript/events.md", "text"}:                 "TestSDK",
	{"typescript/events.md", "ts"}:                   "TestSDK",
	{"typescript/quickstart.md", "js"}:               "TestTypeScriptWorkers",
	{"typescript/quickstart.md", "sh"}:               "TestTypeScriptWorkers",
	{"typescript/quickstart.md", "text"}:             "TestTypeScriptWorkers",
	{"typescript/quickstart.md", "ts"}:               "TestTypeScriptWorkers",
	{"operate/upgrades.md", "sh"}:                    "TestCommandsOfTheOperationsGuideRun",
	{"web/webhooks.md", "sh"}:                        "TestCommandsOfTheUsersPagesRun",
	{"web/webhooks.md", "yaml"}:                      "TestCommandsOfTheUsersPagesRun",
	{"guides/protocols/worker-protocol.md", "plain"}: "TestConversationOfTheGuideIsTrue",
	{"operate/workflows/inspect.md", "sh"}:           "TestCommandsOfTheUsersPagesRun",
	{"operate/workflows/inspect.md", "edri"}:         "TestCommandsThatRepairARunWork",
	{"go/workflows.md", "sh"}:                        "TestCommandsOfTheUsersPagesRun",
}

// notRun has the reason why no test runs such blocks.
var notRun = map[blocks]string{
	{"reference/commands.md", "sh"}:             "the examples of --help; TestReferenceOfCommands checks their flags",
	{"reference/commands.md", "text"}:           "the tables of --help",
	{"README.md", "make"}:                       "they build, test and load for minutes; TestMakeCommandsOfTheDocsAreValid reads them",
	{"performance.md", "make"}:                  "they download other systems and measure for minutes; TestMakeCommandsOfTheDocsAreValid reads them",
	{"start/concepts.md", "plain"}:              "a picture",
	{"reference/workflows/filters.md", "plain"}: "a filter that TestFilterOfTheGuideIsValid reads",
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

// rowsOfLaterPages returns the row of runBy that covers the blocks of a page which continues another.
func rowsOfLaterPages(t *testing.T) map[blocks]blocks {
	t.Helper()
	const docs = "../../docs/"
	rows := map[blocks]blocks{}
	for row := range runBy {
		if path.Ext(row.page) != ".md" || row.page == changelog {
			continue
		}
		pages, _, err := series(docs + row.page)
		if err != nil {
			t.Fatal(err)
		}
		for _, page := range pages[1:] {
			rows[blocks{strings.TrimPrefix(page, docs), row.kind}] = row
		}
	}
	return rows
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
	continued := rowsOfLaterPages(t)
	for name, text := range readFiles(t, repository, ".md") {
		page, ok := strings.CutPrefix(name, "docs/")
		if !ok && name != "README.md" && name != changelog {
			continue
		}
		if folder := path.Dir(page); folder == "recipes" || folder == "incidents" {
			page = folder // one test runs all of its pages
		}
		chapters, err := parse(text)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, chapter := range chapters {
			for _, b := range chapter.Blocks {
				key := blocks{page, kindOf(b)}
				if runBy[key] == "" && notRun[key] == "" {
					key = cmp.Or(continued[key], key)
				}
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
