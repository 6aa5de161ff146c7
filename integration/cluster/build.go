package cluster

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached" // for all tests that use this package
)

// commands are the folders of edri's own binaries.
var commands = []string{"./cmd/edri", "./cmd/edri-server"}

// extras are the folders of the binaries that only slow tests run.
var extras = []string{
	"./integration/trial", "./sdk/conformance/conformer", "./examples/bank", "./examples/hello",
	"./examples/queues", "./examples/invoices", "./examples/orders", "./examples/shop", "./examples/tickets",
}

// Build compiles edri-server, edri, trial, conformer and the examples into dir, for Config.Binaries. It works
// from any folder of the module and of its nested modules. It leaves out the debugger's tables, which are slow to link.
// Under go test -short it compiles only edri-server and edri.
//
// Go caches no binaries, but it does not link one that is in its place and current. So Build keeps copies in bin/.test.
func Build(ctx context.Context, dir string) error {
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/edri-io/edri").Output()
	if err != nil {
		return fmt.Errorf("find the module's root: %w", err)
	}
	root := strings.TrimSpace(string(out))
	programs := commands
	if !slow.Skipped() {
		programs = slices.Concat(commands, extras)
	}
	kept := filepath.Join(root, "bin", ".test")
	if unlock, err := LockFolder(kept); err == nil { // without the lock, packages only repeat each other's build
		defer unlock()
	}
	copyPrograms(programs, kept, dir)
	cmd := exec.CommandContext(ctx, "go", append([]string{"build", "-ldflags=-w", "-o", dir + string(filepath.Separator)}, programs...)...)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build binaries: %w\n%s", err, out)
	}
	copyPrograms(programs, dir, kept)
	return nil
}

// copyPrograms copies the binaries that differ, each whole or not at all. A failure only costs the time to link one again.
func copyPrograms(programs []string, from, to string) {
	if os.MkdirAll(to, 0o755) != nil {
		return
	}
	part := filepath.Join(to, "part-"+strconv.Itoa(os.Getpid()))
	for _, program := range programs {
		name := path.Base(program)
		binary, err := os.ReadFile(filepath.Join(from, name))
		present, _ := os.ReadFile(filepath.Join(to, name))
		if err == nil && !bytes.Equal(binary, present) && os.WriteFile(part, binary, 0o755) == nil {
			_ = os.Rename(part, filepath.Join(to, name))
		}
	}
}
