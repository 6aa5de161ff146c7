package meetings

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
	"github.com/edri-io/edri/managers"
)

// scratch is a folder that lasts as long as the tests.
var scratch string

// process runs a program of testdata until stop kills it.
func (s *site) process(command ...string) (stop func()) {
	env := append(os.Environ(), "EDRI_URL="+s.api, "BANK="+s.bank.URL, fmt.Sprint("VERSION=", s.version),
		"PYTHONPATH=../../sdk/python", "PYTHONPYCACHEPREFIX="+scratch, "PYTHONDONTWRITEBYTECODE=", "no_proxy=127.0.0.1")
	return s.background(func(ctx context.Context) error {
		cmd := exec.CommandContext(ctx, command[0], command[1:]...)
		cmd.Env = env
		out, err := cmd.CombinedOutput()
		return fmt.Errorf("%v\n%s", err, out)
	})
}

// In runsInPython and runsInTypeScript, the handler that starts the runs is in that language too.
func runsInPython() row {
	r := runs("runs in Python", nil)
	r.program = func(s *site) { s.stops = append(s.stops, s.process("python3", "testdata/shop.py")) }
	r.prepare = func(t *testing.T) {
		if err := findPython(); err != nil {
			t.Skipf("needs Python 3.10 or later (%v): apt-get install python3", err)
		}
	}
	return r
}

var findPython = sync.OnceValue(exec.Command("python3", "-c", "import sys; sys.exit(sys.version_info < (3, 10))").Run)

func runsInTypeScript() row {
	r := runs("runs in TypeScript", nil)
	r.program = func(s *site) { s.stops = append(s.stops, s.process("node", filepath.Join(scratch, "shop.mjs"))) }
	r.prepare = func(t *testing.T) {
		if err := installTypeScript(); err != nil {
			t.Skipf("needs Node 26 or later, and the TypeScript compiler (%v): micromamba install nodejs", err)
		}
		check(compileTypeScript())
	}
	return r
}

// installTypeScript copies the SDK and the program into the scratch folder, and installs the compiler there.
var installTypeScript = sync.OnceValue(func() error {
	sdk := os.DirFS("../../sdk/typescript")
	check(os.CopyFS(filepath.Join(scratch, "src"), must(fs.Sub(sdk, "src"))))
	check(os.CopyFS(scratch, os.DirFS("testdata")))
	for _, name := range must(fs.Glob(sdk, "*.json")) {
		check(os.WriteFile(filepath.Join(scratch, name), must(fs.ReadFile(sdk, name)), 0o600))
	}
	if err := inScratch("node", "-e", "process.exit(+(parseInt(process.versions.node) < 26))"); err != nil {
		return err
	}
	return inScratch("npm", "install", "--ignore-scripts", "--prefer-offline", "--no-audit", "--fetch-retries=0")
})

var compileTypeScript = sync.OnceValue(func() error { return inScratch("node", "node_modules/typescript/bin/tsc", "--noCheck") })

func inScratch(program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.Dir = scratch
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", program, err, out)
	}
	return nil
}

// Two linked sites run the same Python program. One is restored, and a run is retried there. The bank
// has each piece once, and the other site has each receipt once.
func TestTwoLinkedSitesKeepTheBooksRight(t *testing.T) {
	slow.Test(t)
	meet(t, runsInPython(), column{"linked", func(shop *site) {
		other := shop.newSite(shop.level)
		both := []string{booked}
		config := client.LinkConfig{To: other.Servers(), Send: both, Receive: both, As: shop.name}
		must(shop.CreateLink(shop.ctx, other.name, config, managers.Start{First: true}))
		other.work("there")

		shop.interrupt()
		restore := shop.save()
		shop.goOn("lost")
		other.open = append(other.open, shop.pieces...)
		other.finish()
		shop.stopProgram()
		shop.stopNode()
		*shop = *restore()
		must(shop.ResumeLink(shop.ctx, other.name))
		shop.goOn("new")

		shop.retryRun(shop.order("failed", shop.bank.fail).name)
		shop.open = append(shop.open, other.order("there"))
		shop.finish()
		other.open = append(other.open, shop.pieces...)
		other.finish()
		if skipped := other.events(client.Query{Type: "edri.link.skipped"}); len(skipped) > 0 {
			t.Errorf("the link has skipped %d events; the first: %s", len(skipped), skipped[0].Data)
		}
	}})
}
