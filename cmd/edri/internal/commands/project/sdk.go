package project

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/release"
	"github.com/edri-io/edri/internal/base/shell"
)

const sdkChoices = "a checkout of edri, its git URL (https://, ssh:// or file://), or the directory dist of 'make dist'"

// sdk says where a project gets the SDK and the manual.
type sdk struct {
	SDK    string // the address, as the language's manifest spells it
	Clone  string // the git URL that the Makefile clones, quoted for a recipe; only for Go
	Manual string // the place of the pages, as a phrase in Markdown
}

// findSDK interprets --sdk. Without that flag, the checkout is the parent of the directory programs, as after make
// build. The working directory never decides, because it may hold anybody's code.
func findSDK(language, from, programs string) (sdk, error) {
	if from == "" {
		from = filepath.Dir(programs)
		if !isCheckout(from) {
			return sdk{}, cli.Usagef("give --sdk, because no packages of edri are published: %s", sdkChoices)
		}
	}
	if strings.Contains(from, "://") {
		return fromGit(language, from)
	}
	dir, err := filepath.Abs(from)
	if err != nil {
		return sdk{}, fmt.Errorf("find the SDK's directory: %w", err)
	}
	if strings.ContainsFunc(dir, shell.Invisible) {
		return sdk{}, cli.Usagef("--sdk %q: a manifest cannot name a path with invisible characters", dir)
	}
	if isCheckout(dir) {
		return fromCheckout(language, dir), nil
	}
	return fromDist(language, dir)
}

func isCheckout(dir string) bool {
	manifest, _ := os.ReadFile(filepath.Join(dir, "go.mod")) // a directory without it is no checkout
	return slices.Contains(strings.Split(string(manifest), "\n"), "module github.com/edri-io/edri")
}

func fromCheckout(language, dir string) sdk {
	addresses := map[string]string{"python": fileURL(filepath.Join(dir, "sdk", "python")), "typescript": "file:" + dir, "go": dir}
	return sdk{SDK: addresses[language], Manual: "`" + filepath.Join(dir, "docs") + "`"}
}

// fromGit never repeats an address in an error, because it may have a password.
func fromGit(language, address string) (sdk, error) {
	repository, err := url.Parse(address)
	if err != nil || !slices.Contains([]string{"https", "ssh", "file"}, repository.Scheme) || repository.Path == "" || strings.ContainsAny(address, "?#") {
		return sdk{}, cli.Usagef("--sdk: a git URL begins with https://, ssh:// or file://, has a path, and has no ? or #")
	}
	if _, has := repository.User.Password(); has {
		return sdk{}, cli.Usagef("--sdk: the URL has a password, which the project's files would show: use a credential helper of git")
	}
	address = repository.String()
	manual := "the directory `docs` of " + address
	switch language {
	case "python":
		repository.Host = cmp.Or(repository.Host, "localhost") // older versions of pip refuse git+file:///
		return sdk{SDK: "git+" + repository.String() + "#subdirectory=sdk/python", Manual: manual}, nil
	case "typescript":
		return sdk{SDK: "git+" + address, Manual: manual}, nil
	}
	return sdk{SDK: "./.edri", Clone: forMake(shell.Word(address)), Manual: "`.edri/docs`"}, nil
}

func fromDist(language, dir string) (sdk, error) {
	wheel := filepath.Join(dir, "edri-"+release.Version+"-py3-none-any.whl")
	tarball := filepath.Join(dir, "edri-"+release.Version+".tgz")
	switch {
	case language == "python" && isFile(wheel):
		return sdk{SDK: fileURL(wheel), Manual: "`.venv/lib/python3.*/site-packages/edri/manual/docs`"}, nil
	case language == "typescript" && isFile(tarball):
		return sdk{SDK: "file:" + tarball, Manual: "`node_modules/edri/manual/docs`"}, nil
	case language == "go" && (isFile(wheel) || isFile(tarball)):
		return sdk{}, cli.Usagef("--sdk %q: dist has no SDK for Go: name a checkout of edri, or its git URL", dir)
	}
	return sdk{}, cli.Usagef("--sdk %q has no SDK of edri %s: name %s", dir, release.Version, sdkChoices)
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

func fileURL(name string) string {
	return (&url.URL{Scheme: "file", Path: filepath.ToSlash(name)}).String()
}
