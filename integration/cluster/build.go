package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Build compiles edri-server, edri, trial, conformer and the examples bank, hello, invoices, orders and shop
// into dir, for Config.Binaries. It works from any folder of the module. It leaves out the
// debugger's tables, which are slow to link.
func Build(ctx context.Context, dir string) error {
	root, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		return fmt.Errorf("find the module's root: %w", err)
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-ldflags=-w", "-o", dir+string(filepath.Separator), "./cmd/edri", "./cmd/edri-server", "./integration/trial", "./sdk/conformance/conformer", "./examples/bank", "./examples/hello", "./examples/queues", "./examples/invoices", "./examples/orders", "./examples/shop")
	cmd.Dir = string(root[:len(root)-1])
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build binaries: %w\n%s", err, out)
	}
	return nil
}
