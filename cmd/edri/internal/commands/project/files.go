package project

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/examples/starter"
	"github.com/edri-io/edri/server/explain"
)

// project has the values for the templates.
type project struct {
	Name     string
	Language string
	Programs string // the directory of edri and edri-server, escaped for a Makefile
	sdk
}

// files are the contents of a project by their paths, which have slashes.
type files map[string][]byte

// render returns the files that all languages share, and those of the project's language.
func render(p project) (files, error) {
	rendered := files{}
	err := fs.WalkDir(starter.Files, ".", func(source string, entry fs.DirEntry, err error) error {
		name, ofLanguage := strings.CutPrefix(source, p.Language+"-shop/")
		if err != nil || entry.IsDir() || !ofLanguage && path.Dir(source) != "." {
			return err
		}
		text, err := starter.Files.ReadFile(source)
		name, isTemplate := strings.CutSuffix(name, ".tmpl")
		if err == nil && isTemplate {
			text, err = fill(source, string(text), p)
		}
		rendered[name] = text
		return err
	})
	return rendered, err
}

func fill(name, text string, p project) ([]byte, error) {
	parsed, err := template.New(name).Parse(text)
	if err != nil {
		return nil, err
	}
	var filled bytes.Buffer
	err = parsed.Execute(&filled, p)
	return filled.Bytes(), err
}

// forMake keeps make from interpreting a text.
var forMake = strings.NewReplacer("$", "$$", "#", `\#`).Replace

// write creates dir if it is missing, and refuses it if it is not empty.
func write(dir string, project files) error {
	if isFile(dir) {
		return event.Errorf(event.CodeExists, "%s is a file: name a new or empty directory", explain.Printable(dir))
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the project's directory: %w", err)
	}
	if len(entries) > 0 {
		return event.Errorf(event.CodeExists, "%s is not empty, it has %s: name a new or empty directory",
			explain.Printable(dir), explain.Printable(entries[0].Name()))
	}
	for name, text := range project {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			return fmt.Errorf("make the project's directory: %w", err)
		}
		if err := os.WriteFile(name, text, 0o666); err != nil {
			return fmt.Errorf("write the project: %w", err)
		}
	}
	return nil
}
