package guide

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A syntax finds options in source code. block has NAME for the declaration's name.
type syntax struct{ block, option string }

var (
	goStruct     = syntax{`(?s)\ntype NAME struct \{(.*?)\n\}`, `\n\t([A-Z]\w*)`}
	pythonMethod = syntax{`(?s)\n    def NAME\((.*?)\) ->`, `\n {8}(\w+):`}
	tsInterface  = syntax{`(?s)\nexport interface NAME [^{]*\{(.*?)\n\}`, `\n  (\w+)\??:`}
)

// ownOptions exist in one language only. Its guide names them, and the reference's tables name all others.
var ownOptions = []string{"name", "version", "raises", "input", "throws"}

func TestTheGuidesListEveryOptionOfWorkflowsAndSteps(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		page, table, source, name string
		syntax
	}{
		{"go/workflows.md", "option of a workflow", "workflows/internal/machine/definition.go", "Options", goStruct},
		{"go/workflows.md", "option of a step", "workflows/internal/machine/step.go", "StepOptions", goStruct},
		{"go/worker.md", "option of `workflows.Config`", "workflows/runner.go", "Config", goStruct},
		{"python/quickstart.md", "option of a workflow", "sdk/python/edri/_app.py", "workflow", pythonMethod},
		{"python/quickstart.md", "option of a step", "sdk/python/edri/_app.py", "step", pythonMethod},
		{"python/quickstart.md", "option of a step", "sdk/python/edri/_internal/workflows/definitions.py", "with_", pythonMethod},
		{"python/quickstart.md", "option of `edri.App`", "sdk/python/edri/_app.py", "__init__", pythonMethod},
		{"typescript/quickstart.md", "option of a workflow", "sdk/typescript/src/types/workflow-options.ts", "WorkflowOptions", tsInterface},
		{"typescript/quickstart.md", "option of a step", "sdk/typescript/src/types/step-options.ts", "StepOptions", tsInterface},
		{"typescript/quickstart.md", "option of a step", "sdk/typescript/src/types/step-options.ts", "StepDefinition", tsInterface},
	} {
		text, err := Text("../../docs/" + c.page)
		if err != nil {
			t.Fatal(err)
		}
		page := string(text)
		table := matches(t, page+textOf(t, "docs/reference/workflows/overview.md"), `(?s)\n\| `+regexp.QuoteMeta(c.table)+`(.*?)\n\n`)[0]
		listed := matches(t, table, "`(\\w+)")
		block := matches(t, textOf(t, c.source), strings.Replace(c.block, "NAME", c.name, 1))[0]
		for _, option := range matches(t, block, c.option) {
			if c.syntax == tsInterface {
				option = strings.ToLower(regexp.MustCompile(`[A-Z]`).ReplaceAllString(option, "_$0"))
			}
			inGuide := slices.Contains(ownOptions, option) && strings.Contains(page, "`"+option+"`")
			if !inGuide && !slices.Contains(listed, option) {
				t.Errorf("%s: the table %q lacks %s", c.page, c.table, option)
			}
		}
	}
}

// matches returns the first group of each match. There must be one.
func matches(t *testing.T, text, pattern string) (groups []string) {
	t.Helper()
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	if len(groups) == 0 {
		t.Fatalf("nothing matches %s in %.80q", pattern, text)
	}
	return groups
}

func textOf(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile("../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
