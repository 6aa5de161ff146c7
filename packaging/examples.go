package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// exampleFolders are the folders of the checkout that the manual's commands name.
var exampleFolders = []string{"examples", "deploy", "sdk/python/examples", "sdk/typescript/examples"}

// compiledExamples are the programs in Go that the manual's commands run.
var compiledExamples = []string{"bank", "hello", "invoices", "orders", "queues", "shop"}

// gatherDocuments reads the examples, and the site that make site has written.
func (d *dist) gatherDocuments() error {
	site, err := readFolder(filepath.Join(d.root, "bin/site"), 0o644)
	if err != nil {
		return fmt.Errorf("read the result of make site: %w", err)
	}
	d.documents = append(under("manual", site), file{path: dependenciesFile, mode: 0o644, data: d.dependencies})
	for _, folder := range exampleFolders {
		files, err := d.files(folder)
		if err != nil {
			return err
		}
		d.documents = append(d.documents, under(folder, files)...)
	}
	return nil
}

// markdownManual returns the manual that the SDKs' packages contain. make site has written it.
func (d *dist) markdownManual() ([]file, error) {
	files, err := readFolder(filepath.Join(d.root, "bin/manual"), 0o644)
	if err != nil {
		return nil, fmt.Errorf("read the result of make site: %w", err)
	}
	return under("manual", files), nil
}

// writeExamples writes a folder in which a reader without Go can type the manual's commands.
func (d *dist) writeExamples(t target) error {
	folder := filepath.Join(d.work, "examples-"+t.os+"-"+t.arch)
	args := []string{"build", "-trimpath", "-buildvcs=false", "-ldflags", "-s -w", "-o", folder + "/"}
	for _, name := range compiledExamples {
		args = append(args, "./examples/"+name)
	}
	if _, err := output(d.root, t.environment(), "go", args...); err != nil {
		return err
	}
	binaries, err := readFolder(folder, 0o755)
	if err != nil {
		return err
	}
	files := withFolders(under("edri-examples", slices.Concat(under("bin", binaries), d.documents)))
	name := fmt.Sprintf("edri-examples_%s_%s_%s.tar.gz", d.version, t.os, t.arch)
	return d.write(name, func(w io.Writer) error { return writeTarGzip(w, files, d.time) })
}

// readFolder returns all files below a folder, with one mode.
func readFolder(dir string, mode int64) ([]file, error) {
	var files []file
	folder := os.DirFS(dir)
	err := fs.WalkDir(folder, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(folder, name)
		files = append(files, file{path: name, mode: mode, data: data})
		return err
	})
	return files, err
}
