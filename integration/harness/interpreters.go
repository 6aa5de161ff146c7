package harness

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
)

// speedUpInterpreters shortens the hundreds of starts of Python and Node.js. Both keep their compiled code
// in dir, and python3 skips the script of a version manager.
func speedUpInterpreters(dir string) error {
	err := errors.Join(
		os.Unsetenv("PYTHONDONTWRITEBYTECODE"),
		os.Setenv("PYTHONPYCACHEPREFIX", filepath.Join(dir, "python")),
		os.Setenv("NODE_COMPILE_CACHE", filepath.Join(dir, "node")))
	// A link would lead out of a virtual environment.
	python, _ := exec.Command("python3", "-c", "import sys; print(sys.executable if sys.prefix == sys.base_prefix else '', end='')").Output()
	if err != nil || len(python) == 0 {
		return err
	}
	links := filepath.Join(dir, "bin")
	return errors.Join(
		os.MkdirAll(links, 0o755),
		os.Symlink(string(python), filepath.Join(links, "python3")),
		os.Setenv("PATH", links+string(filepath.ListSeparator)+os.Getenv("PATH")))
}
