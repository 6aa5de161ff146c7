package output

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

func TestALineReplacesTheProgressOnATerminal(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	p := NewProgress(&out, false)
	p.terminal = true
	p.Start(func(time.Duration) string { return "line 6" })
	p.show(time.Now())
	p.Line("line %d: bad", 7)
	p.Stop()
	if got := out.String(); !strings.HasSuffix(got, "\r\x1b[Kline 7: bad\n") {
		t.Errorf("a line does not replace what is shown in place: %q", got)
	}
}
