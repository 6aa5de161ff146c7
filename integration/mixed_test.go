package integration

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// releases are the versions with which nodes of today must get along, and their feature levels.
var releases = map[string]uint32{"f55ea19": 1, "7da67d52": 3}

// A cluster of a released version is upgraded node by node under load. It stays at that
// version's feature level until the last node is of today.
func TestNodesOfTodayWorkBesideReleasedOnes(t *testing.T) {
	t.Parallel()
	if !soak() {
		t.Skip("compiles another version: set EDRI_SOAK=1")
	}
	for version, itsLevel := range releases {
		t.Run(version, func(t *testing.T) { upgradeFrom(t, version, itsLevel) })
	}
}

func upgradeFrom(t *testing.T, version string, itsLevel uint32) {
	ctx := within(t, 10*time.Minute)
	program := buildReleased(t, ctx, version)
	c := prepare(t, 3)
	nodes := c.Nodes()
	for _, n := range nodes {
		n.SetProgram(program)
	}
	must(t, c.StartAll(ctx))
	must(t, c.WaitReady(ctx))
	w, l := load(t, c, 4)
	must(t, w.WaitFor(ctx, 1000))
	for _, n := range nodes {
		expectLevel(t, ctx, nodes, itsLevel)
		restartAs(t, ctx, n, "edri-server")
		must(t, w.WaitFor(ctx, 1000))
	}
	waitUntil(t, ctx, func() bool {
		s, err := nodes[0].Status(ctx)
		return err == nil && s.FeatureLevel == level
	})
	must(t, w.WaitFor(ctx, 1000))
	stop(t, w)
	check(t, c, l)
}

// buildReleased compiles edri-server of a released version from the history of this
// checkout and returns its name in the folder of binaries.
func buildReleased(t *testing.T, ctx context.Context, released string) (program string) {
	t.Helper()
	source := t.TempDir()
	archive := exec.CommandContext(ctx, "git", "-C", "..", "archive", released)
	files, err := archive.Output()
	if err != nil {
		t.Skipf("this checkout has no history with %s: %v", released, err)
	}
	unpack := exec.CommandContext(ctx, "tar", "x", "-C", source)
	unpack.Stdin = bytes.NewReader(files)
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("unpack %s: %v\n%s", released, err, out)
	}
	program = "edri-server-" + released
	build := exec.CommandContext(ctx, "go", "build", "-o", filepath.Join(binaries, program), "./cmd/edri-server")
	build.Dir = source
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOPROXY=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Skipf("%s cannot be compiled without network: %v\n%s", released, err, out)
	}
	return program
}
