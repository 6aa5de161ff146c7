package manual_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

const httpPage = "../docs/guides/protocols/http.md"

// httpExample is a command, and the answer that the page shows below it behind "# ".
type httpExample struct{ command, answer string }

func httpExamples(t *testing.T) (examples []httpExample) {
	t.Helper()
	chapters, err := guide.Read(httpPage)
	harness.Must(t, err)
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			for _, line := range b.Lines {
				switch last := len(examples) - 1; {
				case b.Language != "sh" || line == "":
				case strings.HasPrefix(line, "# "):
					examples[last].answer += line[2:]
				case strings.HasPrefix(line, " "):
					examples[last].command += "\n" + line
				default:
					examples = append(examples, httpExample{command: line})
				}
			}
		}
	}
	return examples
}

// shows reports whether the output has the answer, in which … stands for any text. An error must be shown.
func (e httpExample) shows(output string) bool {
	compact := func(s string) string { return strings.Join(strings.Fields(s), "") }
	output = compact(output)
	if strings.Contains(output, "404page") || strings.Contains(output, `"code":`) && !strings.Contains(e.answer, `"code":`) {
		return false
	}
	for part := range strings.SplitSeq(compact(e.answer), "…") {
		var found bool
		if _, output, found = strings.Cut(output, part); !found {
			return false
		}
	}
	return true
}

func TestCommandsOfTheHTTPPageGetTheAnswersShown(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, tool := range []string{"jq", "openssl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s: apt-get install %[1]s", tool)
		}
	}
	_, noGRPCurl := exec.LookPath("grpcurl")
	if noGRPCurl != nil {
		t.Logf("left out: some commands need grpcurl (%v): micromamba install grpcurl", noGRPCurl)
	}
	examples := slices.DeleteFunc(httpExamples(t), func(e httpExample) bool {
		return noGRPCurl != nil && strings.HasPrefix(e.command, "grpcurl ")
	})
	s := harness.NewShell(t)
	node := harness.Start(t, 1).Nodes()[0]
	payments := harness.FreeAddressesFor(t, "127.0.0.1:7430")
	var commands []string
	for i, e := range examples {
		command := payments.Replace(strings.ReplaceAll(e.command, "127.0.0.1:7420", node.API))
		commands = append(commands, fmt.Sprintf("{ %s\n} >%d.out", command, i))
	}
	s.Run(t, commands)
	for i, e := range examples {
		output, err := os.ReadFile(filepath.Join(s.Dir, fmt.Sprint(i, ".out")))
		harness.Must(t, err)
		if !e.shows(string(output)) {
			t.Errorf("%s\ngot  %.600s\nwant %s", e.command, output, e.answer)
		}
	}
}

func TestTheHTTPPageHasAnExampleOfEveryRouteAndProcedure(t *testing.T) {
	t.Parallel()
	examples := httpExamples(t)
	// each calls want for the matches of a pattern in source files, and looks for a command that it describes.
	each := func(globs, pattern string, least int, want func(match []string, command string) bool) {
		var files []string
		for glob := range strings.FieldsSeq(globs) {
			found, err := filepath.Glob(glob)
			harness.Must(t, err)
			files = append(files, found...)
		}
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			text, err := os.ReadFile(file)
			harness.Must(t, err)
			for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
				least--
				if !slices.ContainsFunc(examples, func(e httpExample) bool { return want(match, e.command) }) {
					t.Errorf("no example of %s", match[0])
				}
			}
		}
		if least > 0 {
			t.Errorf("%s: %d matches too few: are they found?", globs, least)
		}
	}
	each("../internal/format/rpcnames/names.go", `"/edri\.v1\.(\w+/\w+)"`, 80, func(match []string, command string) bool {
		return strings.Contains(command, " "+match[1]+" ")
	})
	each("../server/api/*.go ../server/api/internal/*/*.go ../server/api/internal/services/*/*.go", `"([A-Z]+) (/[^"{]*)[^"]*"`, 6, func(match []string, command string) bool {
		return strings.Contains(command, "$EDRI_URL"+match[2]) && strings.Contains(command, " -d ") == (match[1] == "POST")
	})
	each("../server/http.go", `mux\.Handle\("(/[^"]+)"`, 1, func(match []string, command string) bool {
		return strings.Contains(command, "$EDRI_URL"+match[1])
	})
}
