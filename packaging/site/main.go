package main

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

const root = "../.."

// files are texts by their paths, which have slashes.
type files map[string]string

func main() {
	mdbook := flag.String("mdbook", "mdbook", "the program mdBook")
	out := flag.String("out", root+"/bin/site", "the folder that the site replaces")
	markdown := flag.String("markdown", root+"/bin/manual", "the folder that the manual in Markdown replaces")
	tools := flag.String("tools", "bin", "the directory in which make installs Sphinx and TypeDoc, from the root of the checkout")
	console := flag.Bool("console", false, "write the console's pages instead")
	flag.Parse()
	var err error
	if *console {
		err = writeConsolePages()
	} else {
		err = buildSite(*mdbook, *out)
		if err == nil {
			err = writeMarkdownManual(*markdown)
		}
		if err == nil {
			err = writeAPIReference(*tools, *out+"/api")
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "site:", err)
		os.Exit(1)
	}
}

func (f files) write(dir string) error {
	for name, text := range f {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func readFolder(dir string) (files, error) {
	found, folder := files{}, os.DirFS(dir)
	err := fs.WalkDir(folder, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(folder, name)
		found[name] = string(text)
		return err
	})
	return found, err
}
