package checking

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// ServedFile is in the check's folder. It names the workflows of which the program has any version, one on each line.
const ServedFile = ".served"

// AddServed adds the workflows of one runner to the ServedFile in a folder.
func AddServed(folder string, workflows []string) error {
	f, err := os.OpenFile(filepath.Join(folder, ServedFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(strings.Join(workflows, "\n") + "\n")
	return errors.Join(err, f.Close())
}

// Served returns the workflows in the ServedFile of a folder.
func Served(folder string) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(folder, ServedFile))
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), err
}
