package check

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func newMatcher(t rapid.TB, expr string) *matcher {
	t.Helper()
	e, err := parsePattern(expr)
	if err != nil {
		t.Fatalf("%s: %v", expr, err)
	}
	prog, err := e.compile()
	if err != nil {
		t.Fatal(err)
	}
	return &matcher{prog: prog, count: &counter{left: maxSteps}}
}

func TestUsualPatternsAreAccepted(t *testing.T) {
	t.Parallel()
	for _, c := range [][3]string{ // a pattern, a text with a match, and a text without
		{`^[A-Za-z0-9_.-]{1,255}$`, strings.Repeat("a", 255), strings.Repeat("a", 256)},
		{`^[\p{L}\p{N} ]{1,1000}$`, "Zoë 1", "a!"},
		{`^[\u0020-\u007E\u00e4]+$`, "a ä", "ö"},
		{`^\uD83D\uDC4D\u{1F600}$`, "👍😀", "👍"},
		{`^[\uD83D\uDE00-\uD83D\uDE4F]$`, "😁", "a"},
		{`^[^\uD800-\uDFFF]$`, "a", "ab"},
		{`^\\u0041\u0041\u002A$`, `\u0041A*`, `\AA`},
		{`^\cJ[\b]$`, "\n\b", "\nb"},
		{`^[^]+$`, "a\nb", ""},
		{`^a[]?[[]\u0041$`, "a[A", "a]A"},
		{`^\p{Script=Greek}\P{gc=Lu}\é\Z`, "αbé", "αBé"},
		{`^(?<year>\d{4})\/$`, "2026/", "26/"},
	} {
		if m := newMatcher(t, c[0]); !m.MatchString(c[1]) || m.MatchString(c[2]) {
			t.Errorf("%s matches %q: %v, and %q: %v", c[0], c[1], m.MatchString(c[1]), c[2], m.MatchString(c[2]))
		}
	}
}

func TestRefusedPatternsSayWhatToDo(t *testing.T) {
	t.Parallel()
	for expr, want := range map[string]string{
		`^(?=.*\d).{8,}$`:    "no look-ahead; use several patterns",
		`^\u0041(?!\.)`:      "no look-ahead; use several patterns",
		`a(?<!b)`:            "no look-behind",
		`(a)\1`:              `no back-reference such as \1`,
		`^.{1,2048}$`:        "maxLength",
		`^(abcdefgh){1000}$`: "maxLength",
		`\u12`:               "invalid escape sequence",
		`a\`:                 "trailing backslash",
	} {
		if _, err := parsePattern(expr); !strings.Contains(errorText(err), want) {
			t.Errorf("%s: got error %v, want %q in it", expr, err, want)
		}
	}
}

// The size of a pattern must not count for each character if the pattern has only one way.
func TestLongListsOfNamesPassTheirPattern(t *testing.T) {
	t.Parallel()
	p := compileText(t, `{"items":{"pattern":"^[a-z0-9._-]{1,255}@[a-z.]{1,255}$"}}`, "")
	if err := p.check("", []byte("["+strings.Repeat(`"first.last-1234@mail.example.test",`, 10_000)+`"a@b"]`)); err != nil {
		t.Error(err)
	}
}

func TestMatcherAgreesWithRegexp(t *testing.T) {
	t.Parallel()
	parts := rapid.SampledFrom([]string{"a", "b", "ä", ".", "(?s:.)", "(?i:A)", "[^a]", `\n`, "^", "$", "(?m:^)", "(?m:$)", `\b`, `\B`,
		"|", "a*", "b+?", "(a|)*", "(ab|a)?", "[ab]{2,3}", "(^a|b$)+", `[^\s\S]`, "()"})
	rapid.Check(t, func(t *rapid.T) {
		expr := strings.Join(rapid.SliceOfN(parts, 0, 5).Draw(t, "pattern"), "")
		m, re := newMatcher(t, expr), regexp.MustCompile(expr)
		for _, text := range rapid.SliceOfN(rapid.StringOfN(rapid.RuneFrom([]rune("aabAä \n")), 0, 6, -1), 20, 20).Draw(t, "texts") {
			if got := m.MatchString(text); got != re.MatchString(text) {
				t.Fatalf("%s matches %q: %v", expr, text, got)
			}
		}
	})
}
