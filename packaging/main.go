package main

import (
	"bytes"
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// dist is one run of the builder.
type dist struct {
	source
	out  string // the folder that is written
	work string // a temporary folder
	// shared are the completions, manual pages and documents, with paths below a prefix such as /usr.
	shared []file
	// documents are the site, the examples' source and the licences.
	documents []file
	// dependencies is the list of dependencies with their licences.
	dependencies []byte
}

func main() {
	names := flag.String("targets", "", "platforms, separated by commas or spaces; default: "+fmt.Sprint(allTargets))
	flag.Parse()
	if err := build("..", *names); err != nil {
		fmt.Fprintln(os.Stderr, "make dist:", err)
		os.Exit(1)
	}
}

// build replaces the folder dist of the checkout at root.
func build(root, targetNames string) error {
	targets, err := parseTargets(targetNames)
	if err != nil {
		return err
	}
	src, err := readSource(root)
	if err != nil {
		return err
	}
	d := &dist{source: src, out: filepath.Join(src.root, "dist")}
	if d.work, err = os.MkdirTemp("", "edri-dist-*"); err != nil {
		return err
	}
	defer os.RemoveAll(d.work)
	if err := os.RemoveAll(d.out); err != nil {
		return err
	}
	if err := os.Mkdir(d.out, 0o755); err != nil {
		return err
	}
	for _, step := range []func() error{d.writeWheel, d.writeNPMPackage, d.writeDependencies, d.gatherDocuments, d.gatherShared} {
		if err := step(); err != nil {
			return err
		}
	}
	for _, t := range targets {
		if err := d.writeTarget(t); err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
	}
	return d.writeChecksums()
}

// gatherShared asks the programs of this machine for their completions and manual pages.
func (d *dist) gatherShared() error {
	folder, err := d.compile(host)
	if err != nil {
		return err
	}
	d.shared = under("share/doc/edri", d.documents)
	for _, name := range programs {
		program := filepath.Join(folder, name)
		scripts, err := completions(program)
		if err != nil {
			return err
		}
		pages, err := d.manual(program)
		if err != nil {
			return err
		}
		d.shared = slices.Concat(d.shared, scripts, pages)
	}
	return nil
}

func (d *dist) writeTarget(t target) error {
	binaries, err := d.binaries(t)
	if err != nil {
		return err
	}
	formats := []func(target, []file) error{d.writeArchive, d.writeBinaryWheel, d.writeBinaryNPMPackage}
	if t.os == "linux" {
		formats = append(formats, d.writeDeb, d.writeRPM, d.writeImage)
	}
	for _, write := range formats {
		if err := write(t, binaries); err != nil {
			return err
		}
	}
	return d.writeExamples(t)
}

// writeArchive writes one folder that is laid out like /usr/local.
func (d *dist) writeArchive(t target, binaries []file) error {
	name := fmt.Sprintf("edri_%s_%s_%s", d.version, t.os, t.arch)
	files := under(name, slices.Concat(under("bin", binaries), d.shared))
	return d.write(name+".tar.gz", func(w io.Writer) error { return writeTarGzip(w, withFolders(files), d.time) })
}

func (d *dist) writeChecksums() error {
	entries, err := os.ReadDir(d.out)
	if err != nil {
		return err
	}
	var sums strings.Builder
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(d.out, e.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(data), e.Name())
	}
	return d.writeBytes("SHA256SUMS", []byte(sums.String()))
}

// write adds a file to the folder dist.
func (d *dist) write(name string, content func(io.Writer) error) error {
	var data bytes.Buffer
	if err := content(&data); err != nil {
		return fmt.Errorf("make %s: %w", name, err)
	}
	return d.writeBytes(name, data.Bytes())
}

func (d *dist) writeBytes(name string, data []byte) error {
	fmt.Println("dist/" + name)
	return os.WriteFile(filepath.Join(d.out, name), data, 0o644)
}
