package defaults_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/internal/base/defaults"
)

const root = "../../../"

// difference is a row of differences.yaml.
type difference struct {
	Version, Subject, Before, After, Check string
	Tests                                  []string // each is "FILE NAME"
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func readDifferences(t *testing.T) (rows []difference) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(read(t, "differences.yaml")), &rows); err != nil {
		t.Fatal(err)
	}
	return rows
}

func TestEachDifferenceIsDescribedAndTested(t *testing.T) {
	for _, d := range readDifferences(t) {
		if v, _ := defaults.Parse(d.Version); v <= defaults.V06 || d.Before == "" || d.After == "" || d.Check == "" || len(d.Tests) == 0 {
			t.Errorf("%s needs a version, three texts and a test", d.Subject)
		}
		for _, test := range d.Tests {
			if file, name, _ := strings.Cut(test, " "); name == "" || !strings.Contains(read(t, root+file), name) {
				t.Errorf("%s: %s has no test %q", d.Subject, file, name)
			}
		}
	}
}

func TestReferenceOfDefaults(t *testing.T) {
	const page, begin = root + "docs/reference/defaults.md", "<!-- make reference: differences -->\n"
	got := read(t, page)
	introduction, _, _ := strings.Cut(got, begin)
	want, version := introduction+begin, ""
	for _, d := range readDifferences(t) {
		if d.Version != version {
			version = d.Version
			want += "\n## The differences of " + version + "\n"
		}
		want += fmt.Sprintf("\n### %s\n\n- **Before:** %s\n- **With %s:** %s\n- **Check before you switch:** %s\n", d.Subject, d.Before, version, d.After, d.Check)
	}
	want += "\n<!-- end -->\n"
	if got == want {
		return
	}
	if os.Getenv("EDRI_REFERENCE") != "write" {
		t.Fatal("docs/reference/defaults.md differs from differences.yaml: run make reference")
	}
	if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
		t.Fatal(err)
	}
}
