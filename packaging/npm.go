package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// writeNPMPackage has npm compile and pack a copy of the SDK, so that nothing of an earlier build gets in.
func (d *dist) writeNPMPackage() error {
	files, err := d.files("sdk/typescript")
	if err != nil {
		return err
	}
	dir := filepath.Join(d.work, "typescript")
	if err := unpack(dir, files); err != nil {
		return err
	}
	if _, err := output(dir, nil, "npm", "pack", "--ignore-scripts=false", "--pack-destination", "."); err != nil {
		return err
	}
	name := "edri-" + d.version + ".tgz"
	// npm's own file depends on the umask and on the version of Node, so it is packed again.
	if files, err = readTarGzip(filepath.Join(dir, name)); err != nil {
		return err
	}
	manual, err := d.markdownManual()
	if err != nil {
		return err
	}
	files = append(files, under("package", manual)...)
	return d.write(name, func(w io.Writer) error { return writeTarGzip(w, sorted(files), d.time) })
}

// readTarGzip returns the files of an archive that has no folders, all with the same mode.
func readTarGzip(name string) ([]file, error) {
	packed, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	plain, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	var files []file
	for archive := tar.NewReader(plain); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		} else if err != nil {
			return nil, err
		}
		data, err := io.ReadAll(archive)
		if err != nil {
			return nil, err
		}
		files = append(files, file{path: header.Name, mode: 0o644, data: data})
	}
}

// writeBinaryNPMPackage writes a package that edri/testing finds by its name. It has no script, so
// it also installs where scripts are forbidden.
func (d *dist) writeBinaryNPMPackage(t target, binaries []file) error {
	cpu := map[string]string{"amd64": "x64", "arm64": "arm64"}[t.arch]
	name := fmt.Sprintf("edri-bin-%s-%s", t.os, cpu)
	commands := map[string]string{}
	for _, program := range programs {
		commands[program] = "bin/" + program
	}
	manifest, err := json.MarshalIndent(map[string]any{
		"name": name, "version": d.version, "description": "The programs of edri", "private": true,
		"os": []string{t.os}, "cpu": []string{cpu}, "bin": commands,
		"preferUnplugged": true, // or Yarn keeps the programs in a zip file
	}, "", "  ")
	if err != nil {
		return err
	}
	files := append(under("bin", binaries),
		file{path: "package.json", mode: 0o644, data: append(manifest, '\n')},
		file{path: dependenciesFile, mode: 0o644, data: d.dependencies})
	return d.write(name+"-"+d.version+".tgz", func(w io.Writer) error { return writeTarGzip(w, under("package", files), d.time) })
}
