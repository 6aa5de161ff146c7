package warnings_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sources has the files of each place.
var sources = map[string]struct{ extension, folders string }{
	"go":         {".go", "client decider managers workflows internal/base/lossless"},
	"host":       {".go", "managers workflows internal/worker"},
	"cli":        {".go", "cmd server/console server/explain"},
	"gateway":    {".go", "gateway"},
	"python":     {".py", "sdk/python/edri"},
	"typescript": {".ts", "sdk/typescript/src"},
}

// sourceOf returns the code of a place, without tests and generated tables.
func sourceOf(t *testing.T, place string) string {
	var all strings.Builder
	for folder := range strings.FieldsSeq(sources[place].folders) {
		err := filepath.WalkDir(root+folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != sources[place].extension || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			if !strings.Contains(string(text), generated) {
				all.Write(text)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all.String()
}

func TestEachCodeIsUsedWhereItsEntrySays(t *testing.T) {
	subjects := readCatalogue(t)
	for place := range places {
		source := sourceOf(t, place)
		for _, e := range usedIn(subjects, place) {
			use := `"` + e.Code + `"`
			if sources[place].extension == ".go" {
				use = `warnings\.` + goName(e.Code) + `\b`
			}
			if !regexp.MustCompile(use).MatchString(source) {
				t.Errorf("the entry %s names %s, which does not use it", e.Code, place)
			}
		}
	}
}

// The type checkers also refuse an unknown code, but they skip some files.
func TestTheSDKsUseOnlyCodesOfTheCatalogue(t *testing.T) {
	call := regexp.MustCompile(`warn\w*\(\s*(?:[\w.#()]+,\s*)*"([a-z]+(?:-[a-z0-9]+)+)"`)
	for _, place := range []string{"python", "typescript"} {
		entries := usedIn(readCatalogue(t), place, "host")
		calls := call.FindAllStringSubmatch(sourceOf(t, place), -1)
		if len(calls) == 0 {
			t.Errorf("found no warning in %s", place)
		}
		for _, found := range calls {
			if !slices.ContainsFunc(entries, func(e entry) bool { return e.Code == found[1] }) {
				t.Errorf("%s uses the code %s, which the catalogue does not list for it", place, found[1])
			}
		}
	}
}
