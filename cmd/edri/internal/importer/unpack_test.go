package importer

import (
	"errors"
	"io"
	"os/exec"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

func TestOutputOfRealCompressorsIsRead(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	text, _ := manyLines(3000)
	for _, line := range []string{"gzip", "pigz -i -b 32", "bgzip", "zstd", "zstd --long=31", "zstd --no-check --rsyncable", "pzstd -p 2"} {
		t.Run(line, func(t *testing.T) {
			words := strings.Fields(line)
			if _, err := exec.LookPath(words[0]); err != nil {
				t.Skipf("needs %s: apt-get install gzip pigz tabix zstd", words[0])
			}
			pack := exec.Command(words[0], append(words[1:], "-c")...)
			pack.Stdin = strings.NewReader(text)
			packed, err := pack.Output()
			if err != nil {
				t.Fatal(err)
			}
			r, _, err := textOf(strings.NewReader(string(packed)+string(packed)), nil)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := io.ReadAll(r); err != nil || string(got) != text+text {
				t.Errorf("got %d bytes and %v, want %d", len(got), err, 2*len(text))
			}
		})
	}
}

func TestAPackedFileThatIsCutAnywhereSaysSo(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"{\"a\":1}\n{\"b\":2}\n", `[{"a":1},{"b":2}]`} {
		for _, parts := range [][]string{{gzipped(t, text), gzipped(t, text)}, {skippable, zstandard(t, text), skippable, zstandard(t, text)}} {
			whole := ""
			for _, part := range parts {
				for n := max(1, len(magicZstd)-len(whole)); n < len(part); n++ {
					if _, _, err := unitsIn(t, whole+part[:n]); !errors.Is(err, errUnpack) || !strings.Contains(err.Error(), "cut off") {
						t.Errorf("%x: got %v", whole+part[:n], err)
					}
				}
				whole += part
			}
		}
	}
}

func TestImportOfACutFileCountsAllThatItStored(t *testing.T) {
	t.Parallel()
	text, _ := manyLines(4000)
	packed := gzipped(t, text)
	in, _, err := textOf(strings.NewReader(packed[:len(packed)/2]), nil)
	if err != nil {
		t.Fatal(err)
	}
	whole, _ := io.ReadAll(in) // up to the cut
	lines := uint64(strings.Count(string(whole), "\n"))
	c := newFakeCluster(t, text)
	got := c.run(t, io.MultiReader(strings.NewReader(string(whole)), in), false)
	want := uint64(0)
	for n := range c.ops {
		if n <= lines {
			want++
		}
	}
	if !errors.Is(got.err, errUnpack) || got.total.Stored != want || uint64(len(c.stored)) != want {
		t.Errorf("got %v after %d events, the cluster has %d, want %d", got.err, got.total.Stored, len(c.stored), want)
	}
}
