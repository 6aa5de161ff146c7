package browser

import (
	"bufio"
	"bytes"
	"cmp"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// TestTakePictures is 'make pictures'. It photographs the console of 'make demo ARGS=-keep'.
func TestTakePictures(t *testing.T) {
	dir := os.Getenv("EDRI_PICTURES")
	if dir == "" {
		t.Skip("only 'make pictures' runs this")
	}
	tab := openConsole(t, "")
	server, invitation, _ := strings.Cut(startDemo(t), "/console/")
	tab.serve(server)
	tab.open(invitation)
	take := func(name, theme string, height int64) {
		tab.setTheme(theme)
		tab.do(chromedp.EmulateViewport(1280, height))
		tab.await("!" + find("[data-loading]"))
		picture, err := chromedp.Run(tab.ctx, chromedp.CaptureScreenshot())
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, name+".png"), shrink(t, picture), 0o644))
	}
	awaitWithin(t, 5*time.Minute, "the charts fill", func() bool {
		return tab.ask(`document.querySelectorAll(".chart:first-child rect").length >= 18 && `+find("#concerns")+" !== null") == "true"
	})
	take("overview", "light", 668) // ends above the archive, whose path is a temporary directory

	tab.visit("events?type=order.paid")
	tab.click(".events tbody tr:nth-child(20) a")
	tab.await(find("#data"))
	take("event", "light", 620)

	tab.visit("run?id=live-10")
	take("run", "dark", 820)
}

// startDemo returns the address of the demo's console. The demo's programs are in bin.
func startDemo(t *testing.T) string {
	t.Helper()
	demo := exec.Command("bin/demo", "-keep")
	demo.Dir, demo.Stderr, demo.Env = "../..", os.Stderr, append(os.Environ(), "BROWSER=true", "TMPDIR="+t.TempDir())
	output, err := demo.StdoutPipe()
	must(t, err)
	must(t, demo.Start())
	lines, found := bufio.NewScanner(output), make(chan string, 1)
	go func() {
		defer close(found)
		for lines.Scan() {
			if address, is := strings.CutPrefix(lines.Text(), "console is at "); is {
				found <- address
			}
		}
	}()
	t.Cleanup(func() {
		_ = demo.Process.Signal(os.Interrupt) // it may have ended
		_ = demo.Wait()
	})
	address := <-found
	if address == "" {
		t.Fatal("the demo ended before it served the console")
	}
	return address
}

// shrink reduces a PNG to its 256 most frequent colours, which makes it a third as large.
func shrink(t *testing.T, picture []byte) []byte {
	t.Helper()
	full, err := png.Decode(bytes.NewReader(picture))
	must(t, err)
	area, counts := full.Bounds(), map[color.Color]int{}
	for y := range area.Dy() {
		for x := range area.Dx() {
			counts[full.At(x, y)]++
		}
	}
	// A colour that is close to a more frequent one gives its place to rare colours, such as a warning's.
	var palette color.Palette
	taken := map[[3]uint32]bool{}
	for i, c := range slices.SortedFunc(maps.Keys(counts), func(a, b color.Color) int { return cmp.Compare(counts[b], counts[a]) }) {
		r, g, b, _ := c.RGBA()
		if near := [3]uint32{r >> 12, g >> 12, b >> 12}; len(palette) < 256 && (i < 32 || !taken[near]) {
			palette, taken[near] = append(palette, c), true
		}
	}
	small := image.NewPaletted(area, palette)
	draw.Draw(small, area, full, area.Min, draw.Src)
	var out bytes.Buffer
	must(t, (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, small))
	return out.Bytes()
}
