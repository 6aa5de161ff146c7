package guide

import (
	"os"
	"testing"
	"testing/fstest"
)

func TestAGuideContinuesOnItsNextPages(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"a.md":      {Data: []byte("# A\n\nNext: [B](more/b.md)\n")},
		"more/b.md": {Data: []byte("# B\n\nNext, read [A](../a.md).\n")},
		"loop.md":   {Data: []byte("# Loop\n\nNext: [Loop](loop.md)\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	const want = "# A\n\n## B\n\nNext, read [A](../a.md).\n"
	if got, err := Text(dir + "/a.md"); err != nil || string(got) != want {
		t.Errorf("got %q and error %v, want %q", got, err, want)
	}
	if _, err := Text(dir + "/loop.md"); err == nil {
		t.Error("a page that continues itself is accepted")
	}
}
