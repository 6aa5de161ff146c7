package show

import (
	"math"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

func TestFiguresAreShort(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{Number(0), "0"}, {Number(-123), "-123"}, {Number(-1234), "-1,234"}, {Number(uint64(math.MaxUint64)), "18,446,744,073,709,551,615"},
		{ByteSize(1023), "1,023 B"}, {ByteSize(uint64(1536)), "1.5 KiB"}, {ByteSize(71 << 30), "71 GiB"},
		{Duration(0), "0 ms"}, {Duration(40 * time.Microsecond), "0.04 ms"}, {Duration(6200 * time.Millisecond), "6.2 s"},
		{Duration(-13*time.Minute - 40*time.Second), "−13 min"}, {Duration(400 * 24 * time.Hour), "400 d"},
		{Plural(1, "run"), "1 run"}, {Plural(1200, "run"), "1,200 runs"}, {Short(2, "äöü"), "äö…"}, {Short(3, "äöü"), "äöü"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
	if got := Ago(time.Now().Add(47 * time.Hour)); !strings.Contains(string(got), ">in 2 d<") {
		t.Errorf("got %s", got)
	}
	if got := Ago(time.Now().Add(-36 * time.Hour)); !strings.Contains(string(got), `Z">1 d ago<`) {
		t.Errorf("got %s", got)
	}
}

func TestAShellReadsTheWordsOfACommandUnchanged(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, word := range []string{"", "--data", "a b", "it's", "$HOME `id` *", "two\nlines\r\t1", `back\n`, "\u202eabc'\\", "\xff1", "שלום"} {
		line := shell.Words("printf", "[%s]", word)
		if out, err := exec.Command("bash", "-c", Visible(line)).Output(); err != nil || string(out) != "["+word+"]" {
			t.Errorf("%s prints %q, %v; want %q", line, out, err, word)
		}
	}
}
