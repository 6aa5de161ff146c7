package errortext

import "testing"

func TestCutReturnsValidTextWithinTheLimit(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"abcdefg":                   "abcdef",
		"abcdeé":                    "abcde",
		"a\xffb\xff":                "a\uFFFDb",
		"a\xffb\xffc\xffd":          "a\uFFFDb",
		"\xff\xff\xff\xff\xff\xffa": "\uFFFD",
	} {
		if got := Cut(text, 6); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
