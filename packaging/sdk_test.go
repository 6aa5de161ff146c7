package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// project returns a folder outside the checkout. It has dist, and the shop with its test from the
// pages of an SDK. Each of these files begins with a comment that names it.
func project(t *testing.T, sdk string, languages ...string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Symlink(inCheckout("dist"), filepath.Join(dir, "dist")); err != nil {
		t.Fatal(err)
	}
	for _, language := range languages {
		for _, block := range blocks(page(sdk+"/quickstart.md")+page(sdk+"/testing.md"), "", language) {
			first, _, _ := strings.Cut(block, "\n")
			if name := strings.TrimLeft(first, "/# "); strings.HasPrefix(name, "shop") || strings.HasPrefix(name, "test_shop") {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(block), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	return dir
}

// useExamples runs the examples of an SDK. The variables billing and documents have their commands.
const useExamples = `
	edri-server dev &
	edri events append --stream order/1 --type order.placed --data '{"total": 10, "due": "2030-01-01"}' --timeout 2m
	$billing &
	timeout 120 edri events tail --stream bills --from 1 --limit 1 | grep bill.made
	$documents work &
	await 'edri workflow definitions | grep review'
	echo 'Orders grew. Nobody knows why.' >report.txt
	timeout 120 $documents submit report-1 report.txt | grep -x 'Orders grew.'
	edri workflow signal report-1 decision --input '{"by": "desk 1", "approved": true}'
	timeout 120 edri workflow wait report-1 | grep 'desk 1'
`

// withoutEdri leaves only folders on the PATH that have no edri.
const withoutEdri = `
	PATH=$(IFS=:; for folder in $PATH; do [ -e "$folder/edri" ] || printf %s: "$folder"; done)/nowhere
`

func TestTheWheelsInstallOfflineAndRunTheExamples(t *testing.T) {
	run(t, project(t, "python", "python"), withoutEdri+installBlocks("Python packages")[0]+`
		pip check
		python -c 'import edri, pathlib; assert (pathlib.Path(edri.__file__).parent / "py.typed").exists()'
		env -i .venv/bin/python -m unittest test_shop 2>&1 | tee /dev/stderr | grep 'Ran [1-9]'

		cp `+inCheckout("sdk/python/examples")+`/*.py .
		billing='python billing.py' documents='python documents.py'`+useExamples+`
		pip uninstall --yes edri edri-bin
		[ -z "$(find .venv -name 'edri*')" ]`, offline...)
}

func TestTheNPMPackagesInstallOfflineAndRunTheExamples(t *testing.T) {
	dir, compiler := project(t, "typescript", "ts", "js"), t.TempDir()
	run(t, compiler, "cp "+inCheckout("sdk/typescript/package.json")+" .; npm install --include=dev --prefer-offline --no-audit")
	run(t, dir, withoutEdri+`
		export npm_config_cache=$PWD/empty-cache
		echo '{"type": "module"}' >package.json
		`+installBlocks("npm packages")[0]+`
		cp `+inCheckout("sdk/typescript")+`/{examples/*.ts,src/node.d.ts} .
		cp `+inCheckout("sdk/typescript")+`/test/node.d.ts more.d.ts
		`+compiler+`/node_modules/.bin/tsc --strict --target es2022 --module nodenext *.ts
		env -i "$(command -v node)" --test --test-reporter tap shop_test.js | tee /dev/stderr | grep '^# pass [1-9]'

		PATH=$PWD/node_modules/.bin:$PATH
		billing='node billing.js' documents='node documents.js'`+useExamples, offline...)
}

// The README of a new project says where the installed package has the manual.
func TestNewProjectsTakeTheSDKAndTheManualFromDist(t *testing.T) {
	for language, manual := range map[string]string{
		"python":     ".venv/lib/python3.*/site-packages/edri/manual",
		"typescript": "node_modules/edri/manual",
	} {
		t.Run(language, func(t *testing.T) {
			run(t, t.TempDir(), withoutEdri+`
				tar --strip-components 1 -xzf `+archiveOf(host)+`
				bin/edri new shop --language `+language+` --sdk `+inCheckout("dist")+`
				export PIP_NO_INDEX=1
				make -C shop test demo
				cd shop
				grep -F '`+manual+`/docs' README.md
				ls `+manual+`/{llms.txt,docs/start/new.md,docs/guides/events/event-sourcing.md}`)
		})
	}
}
