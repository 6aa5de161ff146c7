package compat_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// exception is a deliberate break of a page of the last release.
type exception struct {
	page      string // in docs, or README.md
	typist    string // the name of a typist of that page, which fails without the steps
	failure   string // a part of that typist's output, such as the failed command or its message
	changelog string // the bold sentence of the entry in the unreleased section of CHANGELOG.md
	steps     []edit // the entry's upgrade step, applied to the files of the stage
}

func (e exception) changesGoCode() bool {
	return slices.ContainsFunc(e.steps, func(step edit) bool { return strings.HasSuffix(step.file, ".go") })
}

// checkNeeded types the page with all other exceptions, and returns an error unless the page fails as e says.
func (e exception) checkNeeded(all []exception, typePage func(applied []exception) error) error {
	others := slices.DeleteFunc(slices.Clone(all), func(other exception) bool { return slices.Equal(other.steps, e.steps) })
	err := typePage(others)
	if err == nil {
		return fmt.Errorf("%s works without the exception %q: delete the exception", e.page, e.changelog)
	}
	if !strings.Contains(err.Error(), e.failure) {
		return fmt.Errorf("without the exception %q, %s must fail with %q, but: %w", e.changelog, e.page, e.failure, err)
	}
	return nil
}

// checkAnnounced returns an error unless the changelog's unreleased section has the exception's entry.
func (e exception) checkAnnounced(changelog string) error {
	for section := range strings.SplitSeq(changelog, "\n## ") {
		title, entries, _ := strings.Cut(section, "\n")
		entries = strings.Join(strings.Fields(entries), " ") // a sentence can have a line break
		if strings.HasSuffix(title, "(not released)") && strings.Contains(entries, "- **"+e.changelog+"**") {
			return nil
		}
	}
	return fmt.Errorf("the unreleased section of CHANGELOG.md has no entry that begins with **%s**", e.changelog)
}

func TestCompatEachExceptionIsInTheChangelog(t *testing.T) {
	needsCompat(t)
	pages := releasedPages(t)
	changelog := harness.ReadMatching(t, "..", "CHANGELOG.md")["CHANGELOG.md"]
	if !strings.Contains(changelog, "\n## ") {
		t.Fatal("CHANGELOG.md has no sections")
	}
	for _, e := range exceptions {
		if err := e.checkAnnounced(changelog); err != nil {
			t.Error(err)
		}
		if e.failure == "" || len(e.steps) == 0 {
			t.Errorf("the exception %q needs a failure and an upgrade step", e.changelog)
		}
		if !slices.ContainsFunc(allTypists(), func(ty typist) bool { return ty.name == e.typist && slices.Contains(ty.typedPages(t, pages), e.page) }) {
			t.Errorf("the exception %q: no typist %q types %s", e.changelog, e.typist, e.page)
		}
	}
}

func TestAnExceptionNeedsAnEntryOfTheUnreleasedVersion(t *testing.T) {
	t.Parallel()
	const changelog = "# Changelog\n\n## 0.8.0 (not released)\n\n- **A flag has a\n  new name.** Use **the new one.**\n\n## 0.7.0\n\n- **Reads wait.**\n"
	for entry, announced := range map[string]bool{"A flag has a new name.": true, "A flag": false, "the new one.": false, "Reads wait.": false, "": false} {
		if err := (exception{changelog: entry}).checkAnnounced(changelog); (err == nil) != announced {
			t.Errorf("%q: got %v, want announced = %v", entry, err, announced)
		}
	}
}

func TestAnExceptionMustBeNeededForItsOwnFailure(t *testing.T) {
	t.Parallel()
	// typePage stands for a program that has dropped the flags --old and --older.
	typePage := func(applied []exception) (err error) {
		page := "edri put --older --old --kept"
		for _, e := range applied {
			page, err = e.steps[0].apply(page)
			harness.Must(t, err)
		}
		for flag := range strings.FieldsSeq(page) {
			if strings.HasPrefix(flag, "--old") {
				return errors.New("unknown flag " + flag + ".")
			}
		}
		return nil
	}
	first := exception{failure: "unknown flag --older.", steps: []edit{{"page", "--older ", "--newer "}}}
	second := exception{failure: "unknown flag --old.", steps: []edit{{"page", "--old ", "--new "}}}
	needless := exception{failure: "unknown flag --kept.", steps: []edit{{"page", "--kept", "--other"}}}
	otherFailure := exception{failure: "exit status 4", steps: second.steps}
	all := []exception{first, second, needless}
	harness.Must(t, errors.Join(typePage(all), first.checkNeeded(all, typePage), second.checkNeeded(all, typePage)))
	for want, e := range map[string]exception{"delete the exception": needless, "must fail with": otherFailure} {
		if err := e.checkNeeded(all, typePage); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
