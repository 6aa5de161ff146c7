package project_test

import (
	"flag"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write PACKAGES.md and the copies of the version")

const packagesHead = `# Packages

The first sentence of each package's doc, by the parts of [ARCHITECTURE.md](ARCHITECTURE.md#the-map). The list leaves out the examples,
and the packages that are named after a group of commands, a service of the API or a section of the console.
` + "`make packages` writes this file.\n"

// unlisted are the packages whose names say all.
var unlisted = []string{"examples/...", "cmd/edri/internal/commands/...", "server/api/internal/services/...", "server/console/internal/sections/..."}

// part is a row of the map in ARCHITECTURE.md.
type part struct {
	name    string
	folders []string
}

func TestTheListOfPackagesIsCurrent(t *testing.T) {
	t.Parallel()
	want := listPackages(t, partsOfTheMap(t))
	if *update {
		if err := os.WriteFile("PACKAGES.md", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile("PACKAGES.md"); err != nil || string(got) != want {
		t.Errorf("PACKAGES.md differs from the packages' docs (error %v): run make packages", err)
	}
}

func TestThePictureHasEveryStateMachine(t *testing.T) {
	t.Parallel()
	picture := strings.Split(architecture(t), "```")[1]
	names := regexp.MustCompile(`[\w/]+`).FindAllString(picture, -1)
	for _, dir := range applying() {
		if !slices.Contains(names, dir) {
			t.Errorf("the picture in ARCHITECTURE.md lacks %s", dir)
		}
	}
}

func architecture(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func partsOfTheMap(t *testing.T) (parts []part) {
	t.Helper()
	_, text, _ := strings.Cut(architecture(t), "\n## The map\n")
	text, _, _ = strings.Cut(text, "\n#")
	for _, row := range regexp.MustCompile("(?m)^\\| ([^|]+) \\| `([^|]+)` \\|").FindAllStringSubmatch(text, -1) {
		parts = append(parts, part{row[1], strings.Split(row[2], "`, `")})
	}
	return parts
}

// listPackages puts each package into the part that has the closest folder above it.
func listPackages(t *testing.T, parts []part) string {
	t.Helper()
	partOf := map[string]string{}
	for _, p := range parts {
		for _, folder := range p.folders {
			if !exists(folder) {
				t.Errorf("the map names %s, which does not exist", folder)
			}
			partOf[folder+"/..."] = p.name
		}
	}
	rows := map[string][]string{}
	for _, f := range goFiles(t) {
		if f.test || f.summary == "" || f.dir == "." || path.Base(f.path) != "doc.go" || matchesAny(unlisted, f.dir) {
			continue
		}
		folder, ok := lookup(partOf, f.dir)
		if !ok {
			t.Errorf("%s is in no part of the map in ARCHITECTURE.md", f.dir)
		}
		rows[partOf[folder]] = append(rows[partOf[folder]], fmt.Sprintf("| %s | %s |\n", f.dir, strings.TrimPrefix(f.summary, "Package "+path.Base(f.dir)+" ")))
	}
	var page strings.Builder
	page.WriteString(packagesHead)
	for _, p := range parts {
		slices.Sort(rows[p.name])
		fmt.Fprintf(&page, "\n## %s\n\n| package | job |\n|---|---|\n%s", p.name, strings.Join(rows[p.name], ""))
	}
	return page.String()
}
