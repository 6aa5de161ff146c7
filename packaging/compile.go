package main

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

var programs = []string{"edri", "edri-server"}

// target is a platform, in the words of Go.
type target struct{ os, arch string }

var (
	allTargets = []target{{"linux", "amd64"}, {"linux", "arm64"}, {"darwin", "amd64"}, {"darwin", "arm64"}}
	host       = target{runtime.GOOS, runtime.GOARCH}
)

func (t target) String() string { return t.os + "/" + t.arch }

// machine is the processor's name in the words of Linux.
func (t target) machine() string {
	return map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[t.arch]
}

// environment sets the variables of the go command that would change the binaries.
func (t target) environment() []string {
	return append(os.Environ(), "GOOS="+t.os, "GOARCH="+t.arch, "GOAMD64=v1", "GOARM64=v8.0",
		"CGO_ENABLED=0", "GOFLAGS=-mod=readonly", "GOFIPS140=off", "GOWORK=off")
}

// parseTargets reads a list such as "linux/amd64,darwin/arm64". An empty list means all targets.
func parseTargets(list string) ([]target, error) {
	var targets []target
	for name := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		at := slices.IndexFunc(allTargets, func(t target) bool { return t.String() == name })
		if at < 0 {
			return nil, fmt.Errorf("unknown target %q; choose from %v", name, allTargets)
		}
		targets = append(targets, allTargets[at])
	}
	if len(targets) == 0 {
		return allTargets, nil
	}
	return targets, nil
}

// compile builds the programs and returns their folder.
func (d *dist) compile(t target) (string, error) {
	folder := filepath.Join(d.work, t.os+"-"+t.arch)
	const stamp = " -X github.com/edri-io/edri/server.dist"
	flags := "-s -w" + stamp + "Revision=" + d.revision + stamp + "Time=" + d.time.Format(time.RFC3339)
	_, err := output(d.root, t.environment(), "go", "build", "-trimpath", "-buildvcs=false", "-ldflags", flags,
		"-o", folder+"/", "./cmd/edri", "./cmd/edri-server")
	return folder, err
}

// binaries builds the programs and returns them.
func (d *dist) binaries(t target) ([]file, error) {
	folder, err := d.compile(t)
	if err != nil {
		return nil, err
	}
	var files []file
	for _, name := range programs {
		data, err := os.ReadFile(filepath.Join(folder, name))
		if err != nil {
			return nil, err
		}
		files = append(files, file{path: name, mode: 0o755, data: data})
	}
	return files, nil
}
