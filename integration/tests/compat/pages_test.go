package compat_test

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// typist is a test of the last release that types pages of its manual. It runs on a stage, which has the release's pages
// and today's binaries and SDKs. So today's pages and their tests can change freely.
type typist struct {
	name  string // of its subtest here
	pkg   string // the test's package in the release
	tests string // patterns as in go test -run, separated by spaces
	// pages has patterns for the typed pages, separated by spaces. A page stands for itself and the pages that
	// continue it. All but README.md are in docs.
	pages string
}

const (
	manualTests   = "integration/tests/manual"
	sdkTests      = "integration/tests/sdk"
	deliveryTests = "integration/tests/delivery"
	usersPages    = "TestCommandsOfTheUsersPagesRun/"
	newProject    = "TestThreeCommandsLeadToPassingTestsAndAFinishedRun/"
)

// compatTypists type the README, the quickstarts and the guides. The slowest come first.
var compatTypists = []typist{
	{"both-sdks", sdkTests, "TestPagesOfBothSDKs", "typescript/quickstart.md typescript/events.md guides/workflows/output.md " +
		"guides/workflows/other-workers.md guides/workflows/run-events.md guides/workflows/queues.md guides/events/event-sourcing.md " +
		"start/new.md"},
	{"python-workflows", sdkTests, "TestPythonWorkflowsPageRuns", "python/quickstart.md"},
	{"python-events", sdkTests, "TestPythonEventsPage", "python/events.md"},
	{"read-models", sdkTests, "TestProgramsOfTheReadModelsPage", "guides/events/read-models.md"},
	{"new-python", sdkTests, newProject + "python/checkout", "README.md start/new.md"},
	// Of the page on installing, this test types only "Start a node". The other chapters install the release's own packages.
	{"first-steps", manualTests, "TestFirstStepsRun", "start/install.md start/three-nodes.md go/quickstart.md go/events.md"},
	{"tour", manualTests, "TestCommandsOfTheTourRun", "start/tour.md"},
	{"readme-workflow", manualTests, "TestWorkflowOfTheReadmeRuns", "README.md"},
	{"readme-cluster", manualTests, "TestClusterOfTheReadmeDeliversAfterACrash", "README.md"},
	{"http", manualTests, "TestCommandsOfTheHTTPPageGetTheAnswersShown", "guides/protocols/http.md"},
	{"history", manualTests, "TestCommandsOfTheHistoryPageRun", "guides/events/history.md guides/events/read-models.md " +
		"reference/data/where.md operate/data/export.md operate/upgrades/repair-parquet.md"},
	{"go-workflows", manualTests, usersPages + "go/workflows", "go/workflows.md operate/workflows/inspect.md"},
	{"subscriptions", manualTests, usersPages + "guides/delivery/subscriptions", "guides/delivery/subscriptions.md"},
	{"push", manualTests, usersPages + "guides/delivery/push", "guides/delivery/push.md"},
	{"event-sourcing", manualTests, usersPages + "guides/events/event-sourcing", "guides/events/event-sourcing.md"},
	{"types", manualTests, usersPages + "guides/events/types", "guides/events/types.md"},
	{"keys", manualTests, usersPages + "guides/keys", "guides/keys.md"},
	{"schedules", manualTests, usersPages + "guides/schedules", "guides/schedules.md"},
	{"queues", manualTests, usersPages + "guides/workflows/queues", "guides/workflows/queues.md"},
	{"tunnels", deliveryTests, "TestCommandsOfTheTunnelsPageRun", "guides/delivery/tunnels.md"},

	// These packages hold the pages' Go code, so they are compiled on the stage, with today's packages.
	{"go-code-workflows", "workflows", "TestGuide.* TestAnOrderIsApproved TestADebounce.* TestATenant.*", "go/workflows.md"},
	{"go-code-bank", "examples/bank", "Test.*", "guides/events/event-sourcing.md"},
	{"go-code-project", "examples/starter/go-shop", "Test.*", "start/new.md"},
	{"go-code-requests", "client", "TestTypedProgramsOnANode", "guides/delivery/subscriptions.md"},
}

// soakTypists type the other pages.
var soakTypists = []typist{
	{"operations", manualTests, "TestCommandsOfTheOperationsGuideRun", "incidents/*.md operate/nodes/start-stop.md operate/upgrades.md " +
		"operate/backup/files.md operate/data/retention.md operate/subscriptions/monitor.md reference/exit-codes.md"},
	{"production", manualTests, "TestTheProductionClusterIsRestoredFromItsArchiveAndSecrets", "operate/production.md"},
	{"production-worker", manualTests, "TestTheFirstWorkflowIsDeployed", "operate/production.md"},
	{"archive", manualTests, "TestRehearsalsOfTheArchivePageRun", "operate/backup/archive.md"},
	{"encryption", manualTests, "TestCommandsOfTheEncryptionPageRun", "operate/security/encryption.md"},
	{"security", manualTests, "TestCommandsOfTheSecurityPageRun", "operate/security/tls.md"},
	{"teams", manualTests, "TestTwoTeamsShareAClusterAndSeeOnlyTheirOwnData", "operate/security/teams.md"},
	{"import", manualTests, usersPages + "operate/data/import", "operate/data/import.md"},
	{"gateway", manualTests, usersPages + "web/gateway", "web/gateway.md"},
	{"shop", manualTests, "TestWebPageOfTheShopIsServed", "web/gateway.md"},
	{"webhooks", manualTests, usersPages + "web/webhooks", "web/webhooks.md"},
	{"new-typescript-go", sdkTests, newProject + "typescript/checkout " + newProject + "go/checkout", "start/new.md"},
	{"uploads-traces", sdkTests, "TestTypeScriptWorkers/uploads TestTypeScriptWorkers/traces", "web/sdk-uploads.md operate/traces.md"},
	{"traces", sdkTests, "TestCommandsOfTheTracesPageRun TestPythonMakesSpans", "operate/traces.md"},
	{"links", "integration/tests/links", "TestCommandsOfTheLinksPageRun TestSitesLinkToASwitchAcrossMachines", "operate/links/replicate.md"},
	{"repairs", "integration/tests/workflows", "TestCommandsThatRepairARunWork", "operate/workflows/failures.md"},
	{"recipes", "integration/recipes", "TestRecipesSurviveAKilledWorker/[^l].*", "recipes/*.md"}, // all but large-results
}

const siteFragments = "its blocks are parts of a site, whose test needs private names; make soak serves the release's shop instead"

// notTyped has the reason why nothing types a page that has blocks. It overrides the patterns of typists.
var notTyped = map[string]string{
	"start/concepts.md":                   "its block is a picture",
	"start/install-server.md":             "it installs the release's own packages, and needs root",
	"guides/protocols/worker-protocol.md": "it shows messages, and the README and the tour run the release's workers that send them",
	"guides/protocols/worker-tunnels.md":  "it shows messages, and the guide to tunnels runs the release's worker that sends them",
	"guides/protocols/http-proxy.md":      "its block configures nginx",
	"internals/host-protocol.md":          "it shows messages, which the release's SDKs send in the rolling upgrade",
	"operate/deploy/*.md":                 "they deploy the release's own image and chart, and need root",
	"performance.md":                      "it measures other systems for minutes",
	"recipes/agent-*.md":                  "they need a browser and a mock of a language model",
	"recipes/large-results*.md":           "they need the libraries for S3, and use only steps that return small values",
	"reference/commands.md":               "its examples are those of --help, and need data that the page does not create",
	"reference/workflows/filters.md":      "its block is a filter, and no command",
	"web/sockets.md":                      siteFragments,
	"web/uploads.md":                      siteFragments,
	"web/tunnels.md":                      siteFragments,
}

func TestCompatPages(t *testing.T) {
	needsCompat(t)
	typePages(t, compatTypists)
}

func TestOtherPagesOfTheLastReleaseWork(t *testing.T) {
	needsSoak(t)
	typePages(t, soakTypists)
}

// typePages runs each typist with the upgrade steps of all exceptions. It also runs a typist without each exception for
// its pages, and expects the exception's failure.
func typePages(t *testing.T, typists []typist) {
	needsInterpreters(t)
	upgraded := newStage(t, exceptions, compileTypists(t, typists))
	harness.Must(t, upgraded.buildExamples(t))
	for _, each := range typists {
		t.Run(each.name, func(t *testing.T) {
			t.Parallel()
			if err := upgraded.run(t, each); err != nil {
				t.Fatalf("the release's pages fail with today's code. Fix edri, or add an exception to exceptions_test.go.\n%v", err)
			}
			for _, e := range exceptions {
				if e.typist == each.name {
					harness.Must(t, e.checkNeeded(exceptions, func(others []exception) error { return upgraded.runWith(t, others, e, each) }))
				}
			}
		})
	}
}

func allTypists() []typist { return slices.Concat(compatTypists, soakTypists) }
