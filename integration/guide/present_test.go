package guide

import (
	"regexp"
	"strings"
	"testing"
)

var (
	// aboutThePast matches the words for earlier releases, earlier defaults and feature levels.
	aboutThePast = regexp.MustCompile(`(?i)feature\s+levels?|\b(below|from|before)\s+level\s+\d|\b0\.[1-6]\.0\b|"0\.[1-6]"|` +
		`defaults\s+(of\s+)?0\.[1-6]\b|(before|since)\s+0\.\d+\.\d|(earlier|older|previous)\s+(edri\s+)?(releases|defaults)|` +
		`older\s+(client|host|worker|SDK)|without\s+the\s+\[?(defaults|declaration)|declares?\s+no\s+defaults|compatibility/defaults\.md`)
	// mayDescribeThePast matches the pages for upgrades and compatibility, the generated reference, the definitions of the
	// code's terms, and the index, which names all of these.
	mayDescribeThePast = regexp.MustCompile(`^docs/(operate/upgrades\.md|reference/compatibility/|internals/terms\.md|README\.md|` +
		`reference/(alarms|commands|defaults|errors|metrics|settings|site-file|warnings)\.md)`)
	// allowedLine matches the line with which the known issues send the reader to the faults that are already fixed.
	allowedLine = regexp.MustCompile(`(?m)^.*#faults-of-earlier-releases\).*$`)
)

func TestTheGuidesDescribeOnlyTheNewestRelease(t *testing.T) {
	t.Parallel()
	for name, text := range readFiles(t, repository, ".md") {
		if !isManual(name) || name == changelog || mayDescribeThePast.MatchString(name) {
			continue
		}
		text = allowedLine.ReplaceAllString(text, "")
		for _, at := range aboutThePast.FindAllStringIndex(text, -1) {
			line := 1 + strings.Count(text[:at[0]], "\n")
			t.Errorf("%s:%d: %q belongs on a page for upgrades or compatibility", name, line, text[at[0]:at[1]])
		}
	}
}
