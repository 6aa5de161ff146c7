package compat_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
)

// This release cannot see encrypted objects. It must not restore the last unencrypted write as the latest state.
func TestAnOlderRestoreRefusesAnEncryptedArchive(t *testing.T) {
	needsSoak(t)
	const release = "a431d614"
	ctx, cancel := context.WithTimeout(t.Context(), compileTime)
	defer cancel()
	old, archive, secrets := t.TempDir(), t.TempDir(), t.TempDir()
	harness.GoInRelease(t, ctx, release, "build", "-o", old, "./cmd/edri")
	c, err := cluster.New(cluster.Config{Dir: t.TempDir(), Binaries: harness.Binaries, Nodes: 1, Args: []string{"--archive", archive, "--secrets", secrets}})
	harness.Must(t, err)
	defer c.Close()
	node := c.Nodes()[0]
	archiveBase := func(program string, count int) {
		node.SetProgram(program)
		harness.Must(t, c.StartAll(ctx))
		harness.WaitUntil(t, ctx, func() bool {
			bases, _ := filepath.Glob(archive + "/*/bases/0*")
			return len(bases) >= count
		})
		_, err := node.Terminate(ctx)
		harness.Must(t, err)
	}
	restore := func(edri string, args ...string) (string, error) {
		args = append([]string{"restore", "--archive", archive, "--data-dir", t.TempDir(), "--node-id", "n1", "--raft-advertise", node.Raft}, args...)
		out, err := exec.CommandContext(ctx, edri, args...).CombinedOutput()
		return string(out), err
	}

	archiveBase(harness.BuildReleased(t, ctx, release), 1)
	if out, err := restore(old + "/edri"); err != nil {
		t.Fatalf("before encryption: %v\n%s", err, out)
	}
	harness.Must(t, exec.CommandContext(ctx, c.Edri(), "archive", "keygen", secrets+"/key").Run())
	node.SetArgs(func(args []string) []string { return append(args, "--backup-key", "key") })
	archiveBase("edri-server", 2)
	if out, err := restore(old + "/edri"); err == nil || !strings.Contains(out, "gap") {
		t.Errorf("the release must report a gap: %v\n%s", err, out)
	}
	if out, err := restore(c.Edri(), "--key-file", secrets+"/key"); err != nil {
		t.Errorf("with the key: %v\n%s", err, out)
	}
}
