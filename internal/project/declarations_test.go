package project_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/edri-io/edri/integration/guide"
)

// undeclared matches a client, worker or site without any option, and the variable that the declaration replaces.
var undeclared = regexp.MustCompile(`edri\.(App|Client|AsyncClient)\(\)|new Client\(\)|client\.New\(client\.Config\{\}\)|# site\.yaml\nroutes:|export EDRI_STRICT_VALUES`)

func TestTheManualAndTheExamplesDeclareTheirDefaults(t *testing.T) {
	t.Parallel()
	pages, err := guide.Pages("docs")
	if err != nil {
		t.Fatal(err)
	}
	for _, pattern := range append(pages, "README.md", "examples/*/*.*", "sdk/*/README.md", "sdk/*/examples/*.*") {
		files, _ := filepath.Glob(pattern)
		if len(files) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if found := undeclared.Find(text); found != nil {
				t.Errorf("%s has %q: declare the newest defaults", file, found)
			}
		}
	}
}
