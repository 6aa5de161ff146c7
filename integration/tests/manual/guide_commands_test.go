package manual_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// The test of these pages uses only files that have a name.
func TestGuideHasNoBlockThatIsPassedOver(t *testing.T) {
	t.Parallel()
	ran := 0
	for _, page := range operatorsPages(t) {
		chapters, err := guide.Read(page)
		harness.Must(t, err)
		for _, chapter := range chapters {
			others := 0
			for _, b := range chapter.Blocks {
				if b.Language != "sh" {
					others++
				}
			}
			if files := chapter.Files(); len(files) != others {
				t.Errorf("%s, %s: %d blocks are no commands, but only %d are files with a name", page, chapter.Title, others, len(files))
			}
			ran += len(chapter.Commands())
		}
	}
	if ran < 75 {
		t.Errorf("the pages have only %d commands: are they found?", ran)
	}
}

var (
	inlineCommand = regexp.MustCompile("`((?:edri|edri-server) [^`]+)`")
	commandWord   = regexp.MustCompile(`^[a-z][a-z-]*$`)
	commandFlag   = regexp.MustCompile(`--[a-z][a-z-]*`)
)

// isHelpFor reports whether a command's help is that of the words, the last of which may be arguments.
func isHelpFor(help string, words []string) bool {
	_, usage, _ := strings.Cut(help, "Usage:\n")
	usage, _, _ = strings.Cut(usage, "\n")
	_, aliases, _ := strings.Cut(help, "Aliases:\n")
	aliases, _, _ = strings.Cut(aliases, "\n")
	names := strings.Split(strings.TrimSpace(aliases), ", ") // the first is the name in the usage
	arguments := 0
	for _, word := range strings.Fields(usage) {
		switch {
		case commandWord.MatchString(word) && len(words) > 0 && (words[0] == word || word == names[0] && slices.Contains(names, words[0])):
			words = words[1:]
		case commandWord.MatchString(word):
			return false
		case !strings.HasPrefix(word, "["):
			arguments++
		}
	}
	return len(words) <= arguments
}

// Commands that are named within the text, and so not run, exist at least, and have the
// flags with which they are named.
func TestCommandsThatTheGuideNamesExist(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var found [][]string
	pages, err := guide.Pages("../docs")
	harness.Must(t, err)
	for _, page := range append(pages, changelogPage) {
		if filepath.Base(page) == "commands.md" {
			continue // the page is generated from the help
		}
		text, err := os.ReadFile(page)
		harness.Must(t, err)
		found = append(found, inlineCommand.FindAllStringSubmatch(string(text), -1)...)
	}
	if len(found) < 100 {
		t.Errorf("the pages name only %d commands in the text: are they found?", len(found))
	}
	slices.SortFunc(found, slices.Compare)
	found = slices.CompactFunc(found, slices.Equal)
	for _, match := range found {
		words := strings.Fields(match[1])
		path := words[:1]
		for _, word := range words[1:] {
			if !commandWord.MatchString(word) {
				break
			}
			path = append(path, word)
		}
		help, err := exec.CommandContext(harness.Within(t, 10*time.Second), filepath.Join(harness.Binaries, path[0]), append(path[1:], "--help")...).CombinedOutput()
		if err != nil || !isHelpFor(string(help), path) {
			t.Errorf("%q: there is no such command: %v\n%s", match[1], err, help)
		}
		for _, flag := range commandFlag.FindAllString(match[1], -1) {
			if !regexp.MustCompile(flag + `[ \[]`).Match(help) {
				t.Errorf("%q: there is no flag %s", match[1], flag)
			}
		}
	}
}

// The unit's command line is valid, and systemd, if it is installed, has no objection to the unit.
func TestSystemdUnitOfTheGuideIsValid(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	unit, err := os.ReadFile(harness.SystemdUnit)
	harness.Must(t, err)
	s := harness.NewShell(t)
	here := strings.NewReplacer("/usr/bin", harness.Binaries, "/etc/edri", s.Dir)
	s.Write(t, "edri.service", here.Replace(string(unit)))
	s.Write(t, "edri.yaml", onLoopback(nodeFile("n1", configWithoutArchive(t))))
	commands := []string{"edri certs create n1=127.0.0.1", `$(sed -n 's/^ExecStart=//p' edri.service) --print-config`}
	if _, err := exec.LookPath("systemd-analyze"); err == nil {
		// An unknown key is only a warning.
		commands = append(commands, "systemd-analyze verify --man=no ./edri.service 2>warnings", "! grep edri.service warnings")
	}
	s.Run(t, commands)
}
