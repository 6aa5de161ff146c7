package main

import (
	"archive/zip"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// pythonProject is the table [project] of pyproject.toml. The builder writes the wheel itself, so it
// needs neither Python nor a download of setuptools.
type pythonProject struct {
	Name           string              `toml:"name"`
	Version        string              `toml:"version"`
	Description    string              `toml:"description"`
	RequiresPython string              `toml:"requires-python"`
	Extras         map[string][]string `toml:"optional-dependencies"`
}

// wheelPlatforms are the tags of wheels with binaries. A static binary runs with every C library,
// and Go needs macOS 12.
var wheelPlatforms = map[target][]string{
	{"linux", "amd64"}:  {"manylinux2014_x86_64", "musllinux_1_1_x86_64"},
	{"linux", "arm64"}:  {"manylinux2014_aarch64", "musllinux_1_1_aarch64"},
	{"darwin", "amd64"}: {"macosx_12_0_x86_64"},
	{"darwin", "arm64"}: {"macosx_12_0_arm64"},
}

func readPythonProject(path string) (pythonProject, error) {
	var manifest struct{ Project pythonProject }
	read, err := toml.DecodeFile(path, &manifest)
	if err != nil {
		return pythonProject{}, err
	}
	for _, key := range read.Undecoded() {
		if key[0] == "project" {
			return pythonProject{}, fmt.Errorf("%s has %s, which the wheel would lack; add it to pythonProject", path, key)
		}
	}
	return manifest.Project, nil
}

func (d *dist) writeWheel() error {
	files, err := d.files("sdk/python/edri")
	if err != nil {
		return err
	}
	manual, err := d.markdownManual()
	if err != nil {
		return err
	}
	return d.wheel(d.python, []string{"any"}, under("edri", append(files, manual...)))
}

// writeBinaryWheel has pip put the programs beside the environment's Python.
func (d *dist) writeBinaryWheel(t target, binaries []file) error {
	project := pythonProject{Name: "edri-bin", Version: d.version, Description: "The programs of edri", RequiresPython: d.python.RequiresPython}
	files := append(under(project.stem()+".data/scripts", binaries),
		file{path: project.stem() + ".dist-info/" + dependenciesFile, mode: 0o644, data: d.dependencies})
	return d.wheel(project, wheelPlatforms[t], files)
}

func (p pythonProject) stem() string { return strings.ReplaceAll(p.Name, "-", "_") + "-" + p.Version }

func (p pythonProject) metadata() []byte {
	text := fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\nSummary: %s\nRequires-Python: %s\n",
		p.Name, p.Version, p.Description, p.RequiresPython)
	for _, extra := range slices.Sorted(maps.Keys(p.Extras)) {
		text = fmt.Appendf(text, "Provides-Extra: %s\n", extra)
		for _, requirement := range p.Extras[extra] {
			text = fmt.Appendf(text, "Requires-Dist: %s; extra == %q\n", requirement, extra)
		}
	}
	return text
}

// wheel adds the three files that describe a wheel, and writes it.
func (d *dist) wheel(p pythonProject, platforms []string, files []file) error {
	info := p.stem() + ".dist-info/"
	format := fmt.Appendf(nil, "Wheel-Version: 1.0\nGenerator: edri\nRoot-Is-Purelib: %t\n", platforms[0] == "any")
	for _, platform := range platforms {
		format = fmt.Appendf(format, "Tag: py3-none-%s\n", platform)
	}
	files = append(files, file{path: info + "METADATA", mode: 0o644, data: p.metadata()}, file{path: info + "WHEEL", mode: 0o644, data: format})
	var record []byte
	for _, f := range files {
		sum := sha256.Sum256(f.data)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", f.path, base64.RawURLEncoding.EncodeToString(sum[:]), len(f.data))
	}
	files = append(files, file{path: info + "RECORD", mode: 0o644, data: fmt.Appendf(record, "%sRECORD,,\n", info)})
	return d.write(p.stem()+"-py3-none-"+strings.Join(platforms, ".")+".whl", func(w io.Writer) error {
		archive := zip.NewWriter(w)
		for _, f := range files {
			header := &zip.FileHeader{Name: f.path, Method: zip.Deflate, Modified: d.time}
			header.SetMode(fs.FileMode(f.mode))
			entry, err := archive.CreateHeader(header)
			if err != nil {
				return err
			}
			if _, err := entry.Write(f.data); err != nil {
				return err
			}
		}
		return archive.Close()
	})
}
