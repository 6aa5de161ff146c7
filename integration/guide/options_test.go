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

func TestTheGuidesListEveryOptionOfWorkflowsAndSteps(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		page, table, source, name string
		syntax
	}{
		{"workflows.md", "field of `Options`", "workflows/define.go", "Options", goStruct},
		{"workflows.md", "field of `StepOptions`", "workflows/step.go", "StepOptions", goStruct},
		{"python-workflows.md", "option of `@app.workflow`", "sdk/python/edri/_app.py", "workflow", pythonMethod},
		{"python-workflows.md", "option of `@app.step`", "sdk/python/edri/_app.py", "step", pythonMethod},
		{"python-workflows.md", "option of `@app.step`", "sdk/python/edri/_define.py", "with_", pythonMethod},
		{"python-workflows.md", "option of `edri.App`", "sdk/python/edri/_app.py", "__init__", pythonMethod},
		{"typescript-workflows.md", "option of `workflow`", "sdk/typescript/src/runs.ts", "WorkflowOptions", tsInterface},
		{"typescript-workflows.md", "option of `step`", "sdk/typescript/src/workflow.ts", "StepOptions", tsInterface},
		{"typescript-workflows.md", "option of `step`", "sdk/typescript/src/workflow.ts", "StepDefinition", tsInterface},
		{"sdk-reference.md", "[runs]", "sdk/python/edri/_calls_runs.py", "start", syntax{`(?s)def NAME\([^*]*\*,(.*?)\) ->`, pythonMethod.option}},
	} {
		table := matches(t, textOf(t, "docs/"+c.page), `(?s)\n\| `+regexp.QuoteMeta(c.table)+`(.*?)\n\n`)[0]
		listed := matches(t, table, "`(\\w+)")
		block := matches(t, textOf(t, c.source), strings.Replace(c.block, "NAME", c.name, 1))[0]
		for _, option := range matches(t, block, c.option) {
			if !slices.Contains(listed, option) {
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
