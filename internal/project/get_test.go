package project_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// A new program needs one command before it builds: go get of the module. The modules come from
// the module cache, where building this test has put them.
func TestGoGetOfTheModuleIsEnoughToBuildAProgram(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	root, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	const program = `package main

import (
	_ "github.com/edri-io/edri/client"
	_ "github.com/edri-io/edri/event"
	_ "github.com/edri-io/edri/managers"
	_ "github.com/edri-io/edri/schema"
	_ "github.com/edri-io/edri/workflows"
)

func main() {}
`
	if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{
		"go mod init example.com/program",
		"go mod edit -replace=" + module + "=" + root,
		"go get " + module,
		"go build -o " + os.DevNull,
	} {
		args := strings.Fields(command)
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GOPROXY=off", "GOSUMDB=off", "GOWORK=off")
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, output)
		}
	}
}

// 'go install PACKAGE@VERSION' refuses a module that replaces or excludes others.
func TestGoModAllowsGoInstall(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "replace") || strings.HasPrefix(line, "exclude") {
			t.Errorf("go.mod has %q", line)
		}
	}
}

// Go compiles generic methods again in each package that reaches their type: see client/internal/nodes/procedure.go
// and store/layer.go.
func TestASmallProgramCompilesToASmallPackage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		folder, reaches string
		limit           int64
	}{
		{"./examples/invoices", "client.Client", 4 << 20},
		{"./workflows/engine/internal/definitions", "core.Tx", 2 << 20},
	} {
		archive, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", c.folder).Output()
		if err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(strings.TrimSpace(string(archive)))
		if err != nil {
			t.Fatal(err)
		}
		if info.Size() > c.limit {
			t.Errorf("%s compiles to %d bytes, want %d at most: does %s refer to more generic types?", c.folder, info.Size(), c.limit, c.reaches)
		}
	}
}
