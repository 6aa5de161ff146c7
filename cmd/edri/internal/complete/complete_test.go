package complete

import (
	"strings"
	"testing"
)

func TestCompletionStopsReadingALongList(t *testing.T) {
	t.Parallel()
	read := 0
	firstNames(func(yield func(string, error) bool) {
		for read = 1; read < 2*maxCompletions && yield("name", nil); read++ {
		}
	}, strings.Clone)
	if read != maxCompletions {
		t.Errorf("read %d names, want %d", read, maxCompletions)
	}
}
