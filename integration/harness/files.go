package harness

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// InCheckout returns the absolute path of a file of today.
func InCheckout(t *testing.T, path ...string) string {
	t.Helper()
	abs, err := filepath.Abs(filepath.Join(append([]string{".."}, path...)...))
	Must(t, err)
	return abs
}

// ReadMatching returns the texts of the files that match any of the patterns, by their paths below dir.
func ReadMatching(t *testing.T, dir string, patterns ...string) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, pattern := range patterns {
		files, err := fs.Glob(os.DirFS(dir), pattern)
		Must(t, err)
		for _, file := range files {
			text, err := os.ReadFile(filepath.Join(dir, file))
			Must(t, err)
			texts[file] = string(text)
		}
	}
	return texts
}

// WriteFiles writes texts at their paths below dir.
func WriteFiles(t *testing.T, dir string, texts map[string]string) {
	t.Helper()
	for file, text := range texts {
		Must(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(file)), 0o755))
		Must(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644))
	}
}

func CopySDKFile(t *testing.T, from, to string) {
	t.Helper()
	text, err := os.ReadFile(from)
	Must(t, err)
	Must(t, os.WriteFile(to, text, 0o600))
}

// Tail returns the end of a file.
func Tail(path string) []byte {
	const enough = 4000
	b, err := os.ReadFile(path)
	if err != nil {
		return []byte(err.Error())
	}
	return b[max(0, len(b)-enough):]
}
