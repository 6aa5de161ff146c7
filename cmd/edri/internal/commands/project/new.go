package project

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

var languages = []string{"python", "typescript", "go"}

// validName matches the names that pip, npm and Go all accept.
var validName = regexp.MustCompile(`^[a-z][a-z0-9]*([-_][a-z0-9]+)*$`)

// Command returns the command `edri new`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "new DIR",
		Short: "Create a project with a workflow, an event handler and tests",
		Long: `Create a small project in a new or empty directory: a workflow with a compensation, an event
handler, tests on virtual time, a manifest and a README. The project gets the directory's
name. Its Makefile runs the tests, and a demo on a temporary node. No cluster is needed.

The project takes the SDK from the place that --sdk names, and never from a public registry.`,
		Example: `  edri new shop --language python
  edri new shop --language typescript --sdk ./dist
  edri new shop --language go --sdk https://git.example.com/edri.git`,
		Args: cobra.ExactArgs(1),
	}
	language := cmd.Flags().String("language", "", "language of the project: python, typescript or go")
	from := cmd.Flags().String("sdk", "", "a checkout of edri, its git URL, or the directory dist of 'make dist'; default the checkout in which this program was built")
	_ = cmd.RegisterFlagCompletionFunc("language", cobra.FixedCompletions(languages, cobra.ShellCompDirectiveNoFileComp)) // the flag is there
	cmd.RunE = a.Action(func(_ context.Context, args []string) error {
		programs, err := programsDir()
		if err != nil {
			return err
		}
		dir := args[0]
		if err := create(dir, *language, *from, programs); err != nil {
			return err
		}
		inDir := "make -C " + shell.Word(dir)
		return a.WriteDone(map[string]string{"directory": dir, "language": *language},
			"wrote %s. Next, run its tests and one order:\n  %s test\n  %s demo", explain.Printable(dir), inDir, inDir)
	})
	return cmd
}

// create writes a project into dir. from is the value of --sdk, and programs is the directory of this program.
func create(dir, language, from, programs string) error {
	if language == "" {
		return cli.Usagef("give --language: one of %s", strings.Join(languages, ", "))
	}
	if !slices.Contains(languages, language) {
		return cli.Usagef("--language %q: must be one of %s", language, strings.Join(languages, ", "))
	}
	name, err := nameOf(dir)
	if err != nil {
		return err
	}
	source, err := findSDK(language, from, programs)
	if err != nil {
		return err
	}
	files, err := render(project{Name: name, Language: language, Programs: forMake(programs), sdk: source})
	if err != nil {
		return err
	}
	return write(dir, files)
}

// nameOf returns the name of the project in dir.
func nameOf(dir string) (string, error) {
	if dir == "" {
		return "", cli.Usagef("DIR is empty: name a directory, such as shop")
	}
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return "", fmt.Errorf("find the project's directory: %w", err)
	}
	name := filepath.Base(absolute)
	if name == "edri" {
		return "", cli.Usagef("a project cannot be named edri, which is the name of the SDK: choose another directory")
	}
	if !validName.MatchString(name) {
		return "", cli.Usagef("%q is not a valid name for a project: begin with a letter, and use lower-case letters and digits, "+
			"with a single - or _ between words, as in my-shop", name)
	}
	return name, nil
}

// programsDir returns the directory of this program, in which every build and package also puts edri-server.
func programsDir() (string, error) {
	program, err := os.Executable()
	if err == nil {
		program, err = filepath.EvalSymlinks(program)
	}
	if err != nil {
		return "", fmt.Errorf("find this program: %w", err)
	}
	return filepath.Dir(program), nil
}
