package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/google/licensecheck"
)

const dependenciesFile = "DEPENDENCIES.txt"

const dependenciesHead = `The programs edri and edri-server %s contain the Go modules below. The licence texts follow
the list. The source of each module is at its path, and 'go mod download PATH@VERSION' fetches it.

The packages for Python and Node need no other package. The container image also contains the root
certificates of Mozilla's NSS, under MPL-2.0, from golang.org/x/crypto/x509roots/fallback.

`

var licenceName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)([.-](txt|md|mit|bsd|apache))?$`)

// dependency is a module that is compiled into a program.
type dependency struct {
	version string
	dir     string
	folders map[string]bool // of the packages that are used, and their parents up to dir
}

// writeDependencies lists the modules of all targets, so the list does not depend on the chosen targets.
func (d *dist) writeDependencies() error {
	modules, err := d.modules()
	if err != nil {
		return err
	}
	var list, texts bytes.Buffer
	fmt.Fprintf(&list, dependenciesHead, d.version)
	table := tabwriter.NewWriter(&list, 0, 0, 2, ' ', 0)
	for _, path := range slices.Sorted(maps.Keys(modules)) {
		m := modules[path]
		files, err := m.licenceFiles()
		if err != nil {
			return err
		}
		var names []string
		for _, f := range files {
			for _, match := range licensecheck.Scan(f.data).Match {
				names = append(names, match.ID)
			}
			fmt.Fprintf(&texts, "\n==== %s %s: %s\n\n%s\n", path, m.version, f.path, bytes.TrimRight(f.data, "\r\n "))
		}
		if len(names) == 0 {
			return fmt.Errorf("the module %s has no known licence; read %s before you ship it", path, m.dir)
		}
		slices.Sort(names)
		fmt.Fprintf(table, "%s\t%s\t%s\n", path, m.version, strings.Join(slices.Compact(names), ", "))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	d.dependencies = append(list.Bytes(), texts.Bytes()...)
	return d.writeBytes(dependenciesFile, d.dependencies)
}

// modules returns the dependencies by their paths. Go's own library is "std".
func (d *dist) modules() (map[string]*dependency, error) {
	toolchain, err := output(d.root, nil, "go", "env", "GOVERSION", "GOROOT")
	if err != nil {
		return nil, err
	}
	version, dir, _ := strings.Cut(strings.TrimSpace(string(toolchain)), "\n")
	if _, err := os.Stat(filepath.Join(dir, "LICENSE")); err != nil {
		dir = filepath.Dir(dir) // as Homebrew installs Go
	}
	modules := map[string]*dependency{"std": {version, dir, map[string]bool{dir: true}}}
	const format = "{{with .Module}}{{if not .Main}}{{.Path}}\t{{.Version}}\t{{.Dir}}\t{{$.Dir}}{{end}}{{end}}"
	for _, t := range allTargets {
		packages, err := output(d.root, t.environment(), "go", "list", "-buildvcs=false", "-deps", "-f", format, "./cmd/edri", "./cmd/edri-server")
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(packages)) {
			fields := strings.Split(strings.TrimSpace(line), "\t")
			path, version, dir, folder := fields[0], fields[1], fields[2], fields[3]
			if modules[path] == nil {
				modules[path] = &dependency{version, dir, map[string]bool{}}
			}
			for ; strings.HasPrefix(folder, dir); folder = filepath.Dir(folder) {
				modules[path].folders[folder] = true
			}
		}
	}
	return modules, nil
}

// licenceFiles returns the module's licences and notices, also those of single packages.
func (m *dependency) licenceFiles() ([]file, error) {
	var files []file
	for folder := range m.folders {
		entries, err := os.ReadDir(folder)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if e.IsDir() || !licenceName.MatchString(e.Name()) {
				continue
			}
			name := filepath.Join(folder, e.Name())
			data, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			files = append(files, file{path: strings.TrimPrefix(name, m.dir+"/"), data: data})
		}
	}
	return sorted(files), nil
}
