package project

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/release"
)

const checkout = "../../../../.."

var manifests = map[string]string{"python": "requirements.txt", "typescript": "package.json", "go": "go.mod"}

// created returns the files of a new project.
func created(t *testing.T, language, from, programs string) map[string]string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "my-shop")
	if err := create(dir, language, from, programs); err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			texts[name] = read(t, filepath.Join(dir, name))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// folderWith returns a folder with files that each have the first line of edri's go.mod.
func folderWith(t *testing.T, names ...string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("module github.com/edri-io/edri\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestAProjectIsTheExample(t *testing.T) {
	t.Parallel()
	for language, sources := range map[string][]string{
		"python":     {"app.py", "test_app.py"},
		"typescript": {"src/app.ts", "src/app.test.ts", "src/worker.ts", "tsconfig.json"},
		"go":         {"main.go", "app.go", "app_test.go"},
	} {
		project := created(t, language, checkout, "/bin")
		for _, name := range sources {
			if project[name] != read(t, checkout+"/examples/starter/"+language+"-shop/"+name) {
				t.Errorf("%s differs from the example", name)
			}
		}
		if project[".gitignore"] == "" || language != "python" && !strings.Contains(project[manifests[language]], "my-shop") {
			t.Errorf("%s: .gitignore is missing, or the manifest lacks the project's name", language)
		}
	}
}

func TestTheReadmeFitsAScreenAndNamesPagesThatExist(t *testing.T) {
	t.Parallel()
	for _, language := range languages {
		readme := created(t, language, checkout, "/bin")["README.md"]
		if lines := strings.Count(readme, "\n"); lines > 30 || !strings.HasPrefix(readme, "# my-shop\n") {
			t.Errorf("got %d lines, want a title and at most 30 lines:\n%s", lines, readme)
		}
		manual := regexp.MustCompile("manual are in `(.+)`").FindStringSubmatch(readme)
		pages := regexp.MustCompile("\\| `(.+\\.md)` \\|").FindAllStringSubmatch(readme, -1)
		if manual == nil || len(pages) < 5 || len(pages) > 10 {
			t.Fatalf("want the manual's directory, and 5 to 10 pages:\n%s", readme)
		}
		for _, page := range pages {
			if !isFile(filepath.Join(manual[1], page[1])) {
				t.Errorf("%s: %s has no page %s", language, manual[1], page[1])
			}
		}
	}
}

func TestAManifestNamesTheSDKOnlyWithItsAddress(t *testing.T) {
	t.Parallel()
	wheel, tarball := "edri-"+release.Version+"-py3-none-any.whl", "edri-"+release.Version+".tgz"
	own, other, dist := folderWith(t, "go.mod"), folderWith(t, "go.mod"), folderWith(t, wheel, tarball)
	const git = "ssh://git@git.example.com/edri.git"
	for _, c := range []struct{ language, from, want string }{
		{"python", "", `edri @ file://` + own + `/sdk/python` + "\n"},
		{"python", other, `edri @ file://` + other + `/sdk/python` + "\n"},
		{"python", git, `edri @ git+` + git + `#subdirectory=sdk/python` + "\n"},
		{"python", "file:///srv/my edri", `edri @ git+file://localhost/srv/my%20edri#subdirectory=sdk/python` + "\n"},
		{"python", dist, `edri @ file://` + dist + "/" + wheel + "\n"},
		{"typescript", other, `"edri": "file:` + other + `"`},
		{"typescript", git, `"edri": "git+` + git + `"`},
		{"typescript", dist, `"edri": "file:` + dist + "/" + tarball + `"`},
		{"go", other, "replace github.com/edri-io/edri => " + strconv.Quote(other)},
		{"go", git, `replace github.com/edri-io/edri => "./.edri"`},
	} {
		project := created(t, c.language, c.from, own+"/bin")
		if manifest := project[manifests[c.language]]; !strings.Contains(manifest, c.want) {
			t.Errorf("--sdk %q: want %s in:\n%s", c.from, c.want, manifest)
		}
		if c.language == "typescript" && !strings.Contains(project[".npmrc"], "\nallow-git=root\n") {
			t.Errorf("npm 12 would take no SDK from git, with the settings:\n%s", project[".npmrc"])
		}
		clones := strings.Contains(project["Makefile"], "git clone --depth 1 "+git)
		if clones != (c.language == "go" && c.from == git) {
			t.Errorf("%s with --sdk %q has the Makefile:\n%s", c.language, c.from, project["Makefile"])
		}
	}
}

func TestARefusalSaysWhatToDoAndWritesNothing(t *testing.T) {
	t.Parallel()
	dist := folderWith(t, "edri-"+release.Version+".tgz")
	for _, c := range []struct{ name, language, from, want string }{
		{"shop", "", checkout, "give --language: one of python, typescript, go"},
		{"shop", "java", checkout, `--language "java": must be one of`},
		{"edri", "python", checkout, "the name of the SDK"},
		{"My Shop", "python", checkout, `"My Shop" is not a valid name`},
		{"7up", "go", checkout, "begin with a letter"},
		{"shop-", "go", checkout, "as in my-shop"},
		{`a"b`, "typescript", checkout, "not a valid name"},
		{"shop", "python", "", "give --sdk"},
		{"shop", "python", "edri", "has no SDK of edri " + release.Version},
		{"shop", "python", "git@git.example.com:edri.git", "ssh://"},
		{"shop", "python", dist, "has no SDK of edri"},
		{"shop", "go", dist, "dist has no SDK for Go"},
		{"shop", "go", "a\nb", "invisible characters"},
		{"shop", "go", "http://git.example.com/edri.git", "begins with https://"},
		{"shop", "go", "https://git.example.com/edri.git#main", "has no ? or #"},
		{"shop", "go", "https://ann:hunter2@git.example.com/edri.git", "credential helper"},
	} {
		parent := t.TempDir()
		err := create(filepath.Join(parent, c.name), c.language, c.from, parent+"/bin")
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%+v: got the error %v", c, err)
		}
		if left, _ := os.ReadDir(parent); len(left) > 0 {
			t.Errorf("%+v: wrote %v", c, left)
		}
	}
}
