package sdk_test

// This file joins the last release's package, and uses its helpers. The release types these pages only inside tests that
// do much else, or only checks that their blocks are in other tests.

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/outside"
)

func TestPythonEventsPage(t *testing.T) {
	s, _ := checkOutSDK(t, "python")
	typeSDKPage(t, s, "python/events", "billing.py")
}

func TestProgramsOfTheReadModelsPage(t *testing.T) {
	r := &harness.ReadModels{T: t, Dir: t.TempDir(), Database: outside.Postgres(t), Server: harness.Start(t, 1).URLs()[0]}
	r.Install(harness.ReadModelsPage)
	r.SQL(harness.NewOrder)
	r.AwaitExact(r.Start("relay.py"), r.Start("model.py"))
}

// These pages share one compilation of the TypeScript SDK.
func TestPagesOfBothSDKs(t *testing.T) {
	s, sdk := compileTypeScriptSDK(t)
	pipeline := harness.PipelineCommands("cp sdk/typescript/examples/*.ts . && npx tsc --noCheck --module nodenext documents.ts",
		"node documents.js", `{"by": "desk 1", "approved": true}`)
	for name, test := range map[string]typeScriptTest{
		"quickstart": func(t *testing.T, _ harness.TypeScriptSDK) {
			typeSDKPage(t, s, "typescript/quickstart", "", pipeline...)
		},
		"events":         typesTypeScriptEvents,
		"output":         runsPage("guides/workflows/output"),
		"other-workers":  runsPage("guides/workflows/other-workers"),
		"run-events":     handlesRunEvents,
		"queues":         runsInQueues,
		"event-sourcing": withdraws,
		"projects":       passesTheTestsOfNewProjects,
		"versions":       runsTodaysCode,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, sdk)
		})
	}
}

// runsTodaysCode shows that the stage does not try the release with itself.
func runsTodaysCode(t *testing.T, sdk harness.TypeScriptSDK) {
	s := harness.NewShell(t)
	s.Env = append(s.Env, "PYTHONPATH="+harness.PythonSDK(t), "SDK="+string(sdk))
	s.Run(t, []string{
		`edri version | grep -F "v$STAGE_VERSION"`,
		`edri-server version | grep -F "v$STAGE_VERSION"`,
		`python3 -c 'import edri; print(edri.__version__)' | grep -Fx "$STAGE_VERSION"`,
		`grep -F "\"$STAGE_VERSION\"" "$SDK/dist/src/version.js"`,
	})
}

// passesTheTestsOfNewProjects runs the projects that the release's edri new has written. Today's command writes today's.
func passesTheTestsOfNewProjects(t *testing.T, sdk harness.TypeScriptSDK) {
	s := harness.NewShell(t)
	s.Env = append(s.Env, "PYTHONPATH="+harness.PythonSDK(t), "SDK="+string(sdk))
	s.Run(t, []string{
		"cp -R examples/starter/python-shop examples/starter/typescript-shop .",
		"(cd python-shop && python3 -m unittest) 2>&1 | grep -x OK",
		`cd typescript-shop && mkdir node_modules && ln -s "$SDK" node_modules/edri && echo '{"type": "module"}' >package.json`,
		`"$SDK/node_modules/.bin/tsc" --ignoreConfig --noCheck --module nodenext --outDir dist src/*.ts`,
		"(cd dist && node --test --test-reporter=tap) | grep -x '# pass 2'",
	})
}

func typesTypeScriptEvents(t *testing.T, sdk harness.TypeScriptSDK) {
	s := harness.NewShell(t)
	s.Setenv("npm_config_offline", "true")
	harness.Must(t, os.Symlink(filepath.Dir(string(sdk)), filepath.Join(s.Dir, "sdk")))
	typeSDKPage(t, s, "typescript/events", "billing.ts")
}

// blocksOf returns the blocks of a guide that are in one language.
func blocksOf(t *testing.T, page, language string) (blocks []string) {
	for _, chapter := range harness.ChaptersOfPages(t, "../docs/guides/"+page) {
		for _, b := range chapter.Blocks {
			if b.Language == language {
				blocks = append(blocks, strings.Join(b.Lines, "\n")+"\n")
			}
		}
	}
	return blocks
}

// inEachLanguage saves main.py and main.ts. For each, it starts a node, and types commands in which $MAIN runs the program.
func inEachLanguage(t *testing.T, sdk harness.TypeScriptSDK, python, typeScript string, commands ...string) {
	for main, compile := range map[string]string{
		"python3 main.py": ":",
		"node main.js":    "node_modules/edri/node_modules/.bin/tsc --strict --module nodenext --skipLibCheck main.ts",
	} {
		s := harness.NewShell(t)
		s.Env = append(s.Env, "MAIN="+main, "EDRI_URL="+harness.Start(t, 1).URLs()[0], "PYTHONPATH="+harness.PythonSDK(t)+":"+harness.PythonSDK(t, "examples"))
		harness.WriteFiles(t, s.Dir, map[string]string{"main.py": python, "main.ts": typeScript, "package.json": `{"type": "module"}`})
		s.Run(t, slices.Concat([]string{"mkdir node_modules && ln -s '" + string(sdk) + "' node_modules/edri", compile}, commands))
	}
}

func handlesRunEvents(t *testing.T, sdk harness.TypeScriptSDK) {
	const page = "workflows/run-events.md"
	const failing = "import edri\napp = edri.App(defaults='0.7')\n@app.workflow()\nasync def fail():\n    raise edri.Failure('no', 'it fails')\napp.run()"
	inEachLanguage(t, sdk, blocksOf(t, page, "python")[0], blocksOf(t, page, "ts")[0],
		"cat >roles.yaml <<'END'\n"+blocksOf(t, page, "yaml")[0]+"END",
		"edri roles apply roles.yaml",
		strings.TrimSpace(blocksOf(t, page, "sh")[0]),
		"$MAIN &",
		`python3 -c "`+failing+`" &`,
		"until edri workflow definitions | grep fail; do sleep 0.2; done",
		"edri workflow start fail --id run-1",
		"edri events tail --stream failures --from 1 --limit 1 --timeout 1m | grep run-1")
}

func runsInQueues(t *testing.T, sdk harness.TypeScriptSDK) {
	const page = "workflows/queues.md"
	python := "import edri\napp = edri.App(defaults='0.7')\n" + blocksOf(t, page, "python")[0] + "app.run()\n"
	typeScript := `import { queue, step, work, workflow } from "edri";` + blocksOf(t, page, "ts")[0] +
		`await work({ defaults: "0.7", workflows: [importFile], steps: [charge] });`
	inEachLanguage(t, sdk, python, typeScript,
		"$MAIN &",
		"until name=$(edri workflow definitions | grep -o '^import[a-z_]*'); do sleep 0.2; done",
		`edri workflow start $name --input '"ann"' --attribute customer=ann --wait --timeout 1m | grep 'charged ann'`)
}

// The blocks continue the examples bank.py and bank.ts. The last block of each language is a handler.
func withdraws(t *testing.T, sdk harness.TypeScriptSDK) {
	const page = "events/event-sourcing.md"
	py, ts := blocksOf(t, page, "python"), blocksOf(t, page, "ts")
	examples := harness.ReadMatching(t, "../sdk", "*/examples/bank.*")
	python := examples["python/examples/bank.py"] + py[1] + "client = edri.Client(defaults='0.7')\n" + py[2] +
		"client = edri.AsyncClient(defaults='0.7')\napp = edri.App(defaults='0.7')\n" +
		"@edri.event('card.paid')\n@dataclass\nclass CardPaid:\n    account: str\n    cents: int\n" + py[3] + "app.run()\n"
	typeScript := examples["typescript/examples/bank.ts"] + `import { Client, eventType, handler, work, type Write } from "edri";
		const client = new Client({ defaults: "0.7" });
		const cardPaid = eventType<{ account: string; cents: number }>("card.paid");
		function deepEqual(a: unknown, b: unknown) { if (JSON.stringify(a) !== JSON.stringify(b)) throw new Error(JSON.stringify(a)); }
		{` + ts[1] + "}\n" + ts[2] + ts[3] + "await work({ client, handlers: [cards] });\n"
	inEachLanguage(t, sdk, python, typeScript,
		"edri kv bucket create accounts-1",
		`edri events append --stream account/17 --type account.deposited.v2 --data '{"cents":5000}'`,
		`edri events append --stream cards --type card.paid --data '{"account":"account/17","cents":7}'`,
		"$MAIN &",
		"edri events tail --stream account/17 --from 1 --limit 3 --timeout 1m >stored",
		`grep '"cents":2000' stored && grep '"cents":7' stored`)
}
