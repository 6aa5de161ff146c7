package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/internal/base/slow"
)

// Each file takes under a second in linear time, and many minutes in quadratic time.
func TestOddFilesAreReadInLinearTimeOrRefused(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const many, million = 100_000, 1_000_000
	repeat := strings.Repeat
	numbered := func(format string) string {
		var b strings.Builder
		for n := range many {
			fmt.Fprintf(&b, format, n)
		}
		return b.String()
	}
	for name, test := range map[string]struct{ text, refusal string }{
		"equal names":              {text: repeat("c,", many) + "c\n" + repeat("a,", many) + "a"},
		"numbers that show a mark": {text: numbered("c%d,") + "c\n" + repeat("1.5,", many) + "1"},
		"blank names":              {text: "a,b" + repeat(",", many) + "\n" + repeat("x,y\n", many)},
		"spaces in a name":         {text: "a" + repeat(" ", 4*million) + ",b\n" + repeat("x,y\n", many)},
		"spaces before quotes":     {text: "a,b\nx," + repeat(" ", million) + "x" + repeat(`"`, million)},
		"groups of digits":         {text: "a,b\nx,1" + repeat("'000", million)},
		"spaces between digits":    {text: "a,b\nx,1" + repeat(" 000", million) + ".5"},
		"a long foreign cell":      {text: "a,b\nx," + repeat("K\xf6ln ", many), refusal: "--encoding"},
		"short rows":               {text: numbered("c%d,") + "c\n" + repeat("x\n", many), refusal: "times the size of the file"},
		"a long name":              {text: repeat("a", million/2) + "\n" + repeat("x\n", many), refusal: "times the size of the file"},
		"too many columns":         {text: repeat("c,", million), refusal: "fit into an event"},
		"many keys":                {text: "{" + numbered(`"k%d":1,`) + `"k":1}`},
		"other keys in each line":  {text: numbered(`{"k%d":1}` + "\n")},
		"keys under a long key":    {text: `{"` + repeat("k", 4*million) + `":{` + numbered(`"k%d":1,`) + `"k":1}}`},
		"deep values":              {text: repeat(`{"key":`, 9000) + "[" + repeat("1,", million) + "1]" + repeat("}", 9000)},
		"endless depth":            {text: "[" + repeat(`{"a":`, million)},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			cfg := Config{Path: "-", Stdin: strings.NewReader(test.text), Note: func(string, ...any) {}, Printable: strings.TrimSpace}
			_, err := interruptibly(ctx, func() (Preview, error) { return DryRun(ctx, cfg) })
			if (err == nil) != (test.refusal == "") || !strings.Contains(fmt.Sprint(err), test.refusal) {
				t.Errorf("got %.200v, want %q", err, test.refusal)
			}
		})
	}
}

func TestAnImportEndsWithItsContextWhereverItWaits(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	fifo := filepath.Join(s.dir, "fifo")
	check(syscall.Mkfifo(fifo, 0o600))
	idle, feed := io.Pipe()
	defer feed.Close()
	// 128 GiB of blank lines, of which the first read of the file has 8 GiB.
	const blankBlock = "\x02\x00\x10\n"
	packed := magicZstd + "\x00\x58" + strings.Repeat(blankBlock, 1<<20)
	for name, cfg := range map[string]Config{
		"a named pipe without a writer": {Path: fifo, Producer: "p"},
		"the first byte of events":      {Path: "-", Stdin: idle, Producer: "p"},
		"the end of a table":            {Path: "-", Stdin: idle, Table: &table.Options{Type: "t"}},
		"much text in few bytes":        s.file("packed", zstandard(t, "a,b\n")+packed, table.Options{Type: "t"}),
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		cfg.Note = t.Logf
		patience, stop := context.WithTimeoutCause(t.Context(), time.Minute, errors.New("the import goes on"))
		_, err := interruptibly(patience, func() (Summary, error) {
			im, err := Open(ctx, cfg)
			if err != nil {
				return Summary{}, err
			}
			defer im.Close()
			return im.Run(ctx, s.Client)
		})
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: got %v", name, err)
		}
		cancel()
		stop()
	}
}
