package sdk_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// freshCheckout makes a repository of the files that match FILES, with the programs where make build puts them. pip and
// npm build inside it, and its name has a space.
const freshCheckout = `git init -q 'a checkout' && cd 'a checkout' &&
(cd "$SOURCE" && git ls-files FILES | tar -cf - -T -) | tar -xf - && git add . &&
git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm edri &&
mkdir bin && cp ../bin/edri ../bin/edri-server bin`

// newProjects has, for each language, the files that its SDK needs, and a line of its passing tests.
var newProjects = map[string]struct{ files, passed string }{
	"python":     {".gitignore go.mod sdk/python", "Ran 2 tests"},
	"typescript": {".gitignore go.mod package.json sdk/typescript", "pass 2\n"},
	"go":         {".", "ok  \texample.com/shop"},
}

// make dist-check does the same with the packages in dist.
func TestThreeCommandsLeadToPassingTestsAndAFinishedRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	readme, page := harness.ChapterOf(t, "../README.md", "Start a project").Commands(), harness.ChapterOf(t, "../docs/start/new.md", "")
	if len(readme) != 3 || len(page.Commands()) != 3 {
		t.Fatalf("the README has %d commands and the page has %d, want 3", len(readme), len(page.Commands()))
	}
	result := page.Blocks[1].Lines[0]
	for language, project := range newProjects {
		checkout := strings.Replace(freshCheckout, "FILES", project.files, 1)
		with := func(commands []string, flags string) []string {
			return append([]string{strings.Replace(commands[0], "--language python", "--language "+language+flags, 1)}, commands[1:]...)
		}
		scripts := map[string][]string{
			// As after make build, the programs are not on the PATH, and edri finds its own checkout.
			"checkout": slices.Concat([]string{checkout, `PATH=${PATH#*:}`}, with(readme, "")),
			"git":      slices.Concat([]string{checkout, "cd .."}, with(page.Commands(), ` --sdk "file://$PWD/a checkout"`)),
		}
		if language == "go" { // a copy of the checkout would be compiled again
			scripts["checkout"] = with(page.Commands(), ` --sdk "$SOURCE"`)
		}
		if !harness.Soak() {
			delete(scripts, "git")
		}
		for source, commands := range scripts {
			t.Run(language+"/"+source, func(t *testing.T) {
				t.Parallel()
				s := newProjectShell(t, language)
				s.Run(t, commands)
				printed := harness.ReadMatching(t, s.Dir, "commands.log")["commands.log"]
				for _, want := range []string{project.passed, result + "\n", "completed", "invoice.made"} {
					if !t.Failed() && !strings.Contains(printed, want) {
						t.Errorf("%q is missing in:\n%s", want, printed)
					}
				}
				if strings.Contains(strings.ToLower(printed), "level=warn") {
					t.Errorf("a new project logs a warning:\n%s", printed)
				}
			})
		}
	}
}

// newProjectShell returns a shell in which a project installs from the caches of this machine.
func newProjectShell(t *testing.T, language string) *harness.Shell {
	t.Helper()
	s := harness.NewShell(t)
	s.Limit *= 5 // it may compile
	s.Setenv("SOURCE", harness.InCheckout(t))
	harness.SkipUnless(t, "a git checkout", "git", "rev-parse", "HEAD")
	harness.SkipUnless(t, "make", "make", "--version")
	// The tests and the demo must ignore the cluster of the environment.
	s.Env = append(s.Env, "EDRI_URL=unix:"+s.Dir+"/none", "EDRI_TLS="+s.Dir+"/none", "EDRI_TOKEN_FILE="+s.Dir+"/none")
	switch language {
	case "python":
		harness.SkipUnless(t, "Python 3.9 or later with venv", "python3", "-c", "import ensurepip, ssl, sys; sys.exit(sys.version_info < (3, 9))")
		s.Env = append(s.Env, "PIP_NO_INDEX=1") // a Python project needs no registry
	case "typescript":
		harness.SkipUnless(t, "Node 26 or later", "node", "-e", "process.exit(+(parseInt(process.versions.node) < 26))")
		s.Env = append(s.Env, "npm_config_prefer_offline=true", "npm_config_audit=false", "npm_config_update_notifier=false")
		harness.SkipUnless(t, "the TypeScript compiler", "npm", "cache", "add", "--prefer-offline", "--fetch-retries=0", "typescript@7.1.2")
	case "go":
		s.Env = append(s.Env, "GOPROXY=off", "GOSUMDB=off", "GOWORK=off", "CGO_ENABLED=0")
		s.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -vet=off") // it would analyze every dependency, and make lint vets the example
	}
	return s
}
