package blob

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/app"
)

func TestALongTransferShowsItsProgress(t *testing.T) {
	t.Parallel()
	for size, want := range map[int64]string{20 << 20: "5.0 MiB of 20.0 MiB (25%), 1.0 MiB/s\n", 0: "5.0 MiB, 1.0 MiB/s\n"} {
		synctest.Test(t, func(t *testing.T) {
			var shown strings.Builder
			content, stop := showProgress(&app.App{Stderr: &shown}, strings.NewReader(strings.Repeat("x", 5<<20)), size, false)
			_, err := io.Copy(io.Discard, content)
			time.Sleep(6 * time.Second)
			stop()
			if got := shown.String(); err != nil || got != want {
				t.Errorf("got %q, %v, want %q", got, err, want)
			}
		})
	}
}
