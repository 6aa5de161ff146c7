package compat_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
)

// releasedImport is a file that the release 20d0eb45 imports with the flags before, and today's command with the flags after.
type releasedImport struct {
	text          string
	before, after string
	// refusal is a part of today's error. Without it, the import must succeed.
	refusal string
	// grows is appended to the file after a successful import, and must add one event.
	grows string
}

var releasedImports = map[string]releasedImport{
	"no-flag":          {text: "Sales\nitem,n\nx,1\ny,2\n", grows: "z,3\n"},
	"western":          {text: "city;n\nK\xf6ln;1\nUlm;2\n", after: "--encoding windows-1252", grows: "F\xfcrth;3\n"},
	"garbled-rows":     {text: "city;n\nPlze\xf2;1\nT\xf8eb\xed\xe8;2\n", after: "--encoding windows-1250", refusal: "imported before"},
	"garbled-header":   {text: "M\xecsto;n\nBrno;1\nCheb;2\n", after: "--encoding windows-1250", refusal: "imported before"},
	"garbled-ids":      {text: "city;n\nPlze\xf2;1\nBrno;2\n", before: "--id-column city", after: "--id-column city --encoding windows-1250", refusal: "imported before"},
	"garbled-values":   {text: "n;city\n1;Plze\xf2\n", before: "--id-column n", after: "--id-column n --encoding windows-1250", refusal: "id_conflict"},
	"garbled-named":    {text: "city;n\nPlze\xf2;1\n", before: "--producer a", after: "--producer a --encoding windows-1250", refusal: "id_conflict"},
	"needless":         {text: "city;n\nKöln;1\n", before: "--encoding windows-1252", after: "--encoding windows-1252", grows: "Fürth;2\n"},
	"unmarked":         {text: "n\x00\n\x001\x00\n\x00", after: "--encoding utf-16le", grows: "2\x00\n\x00"},
	"decimal":          {text: "lat\tprice\n52.5163\t1,799\n", after: "--decimal comma", grows: "48.1372\t1,689\n"},
	"date-order":       {text: "a,b\n13/02/2024,01/02/2024\n", after: "--date-order dmy", grows: "14/02/2024,02/02/2024\n"},
	"zone":             {text: "day,n\n2025-03-01,1\n", before: "--time-column day", after: "--time-column day --zone America/New_York", grows: "2025-03-02,2\n"},
	"header-line":      {text: "A-1,ann\nB-2,bob\n", after: "--header-line 1", grows: "C-3,cat\n"},
	"columns":          {text: "A-1,ann\nB-2,bob\nC-3,cat\n", after: "--columns code,name", refusal: "imported before"},
	"columns-named":    {text: "A-1,ann\nB-2,bob\n", before: "--producer b", after: "--producer b --columns code,name", refusal: "moved rows"},
	"separator":        {text: "x y\n1 2\n", after: "--separator ,", grows: "3 4\n"},
	"spaces":           {text: "x y\n1 2\n", after: "--separator SPACE", refusal: "imported before"},
	"number":           {text: "item,paid\nx,$5\n", after: "--number paid --accept-change paid", grows: "y,$6\n"},
	"string":           {text: "item,v\nx,3.1\ny,3.10\n", after: "--string v --accept-change v", grows: "z,3.2\n"},
	"null":             {text: "item,n\nx,1\ny,?\n", after: "--null ?", grows: "z,3\n"},
	"totals-kept":      {text: "item,n\nx,1\nTotal,1\n", after: "--totals keep", grows: "z,3\n"},
	"totals-skipped":   {text: "item,n\nx,1\nTotal,1\n", after: "--totals skip", refusal: "imported before"},
	"totals-with-ids":  {text: "item,n\nx,1\nTotal,1\n", before: "--id-column item", after: "--id-column item --totals skip"},
	"dashes":           {text: "item,n\n,-\nx,1\n-,-\n", grows: "y,2\n"},
	"new-rows-as-well": {text: "item,n\nx,1\n", after: "--new-rows", grows: "y,2\n"},
}

func TestCompatAFileOfAnEarlierImportStoresNothingTwice(t *testing.T) {
	needsCompat(t)
	const release = "20d0eb45"
	ctx := harness.Within(t, compileTime)
	harness.GoInRelease(t, ctx, release, "build", "-o", "bin/", "./cmd/edri")
	c := harness.Prepare(t, 1)
	node, dir := c.Nodes()[0], t.TempDir()
	node.SetProgram(harness.BuildReleased(t, ctx, release))
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
	write := func(name, text string) string {
		harness.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}
	args := func(path, eventType, flags string) []string {
		all := []string{"--server", node.URL(), "events", "import", path, "--type", eventType}
		for flag := range strings.FieldsSeq(flags) {
			all = append(all, strings.Replace(flag, "SPACE", " ", 1))
		}
		return all
	}
	for name, file := range releasedImports {
		released := exec.CommandContext(ctx, harness.ReleasedTree(t, release)+"/bin/edri", args(write(name, file.text), name, file.before)...)
		if out, err := released.CombinedOutput(); err != nil {
			t.Fatalf("%s: the release gives %v: %s", name, err, out)
		}
	}
	harness.Must(t, node.Kill())
	node.SetProgram("edri-server")
	harness.Must(t, node.Start())
	harness.Must(t, node.WaitReady(harness.Within(t, time.Minute)))

	for name, file := range releasedImports {
		count := func() int {
			return strings.Count(harness.Edri(t, node.URL(), nil, "events", "query", "--type", name, "--consistency", "linearizable", "-o", "jsonl").Stdout, "\n")
		}
		stored := count()
		expect := func(what, path string, added int) {
			out := harness.Edri(t, node.URL(), nil, args(path, name, file.after)...)
			if got := count(); stored == 0 || got != stored+added || (out.Code == 0) != (file.refusal == "") || !strings.Contains(out.Stderr, file.refusal) {
				t.Errorf("%s, %s: %d events after %d, exit code %d, want %q in: %s", name, what, got, stored, out.Code, file.refusal, out.Stderr)
			}
		}
		expect("repeated", filepath.Join(dir, name), 0)
		expect("renamed", write(name+"-copy", file.text), 0)
		if file.grows != "" {
			expect("grown", write(name, file.text+file.grows), 1)
		}
	}
}
