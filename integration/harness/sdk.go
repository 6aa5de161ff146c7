package harness

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// Runtimes returns the installed versions of a program. It looks on the PATH, in the list
// that the variable holds in PATH's format, and at the patterns in the home folder.
func Runtimes(t *testing.T, program, variable string, patterns ...string) []string {
	t.Helper()
	found := append([]string{program}, filepath.SplitList(os.Getenv(variable))...)
	home, _ := os.UserHomeDir() // without one, no pattern matches
	for _, pattern := range patterns {
		matches, err := filepath.Glob(filepath.Join(home, pattern))
		Must(t, err)
		found = append(found, matches...)
	}
	return found
}

// verdict is a line of `edri workflow conform -o jsonl`.
type verdict struct {
	Mode, Scenario, Error string
	Plays                 int
}

// PlaySuite runs `edri workflow conform`. env has further variables, as NAME=value.
func PlaySuite(t *testing.T, env, flags []string, program ...string) (verdicts []verdict, stderr string, err error) {
	t.Helper()
	args := slices.Concat([]string{"workflow", "conform", "-o", "jsonl"}, flags, []string{"--"}, program)
	cmd := exec.CommandContext(Within(t, time.Hour), filepath.Join(Binaries, "edri"), args...)
	var errors strings.Builder
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), &errors
	out, err := cmd.Output()
	for line := range strings.Lines(string(out)) {
		var v verdict
		Must(t, json.Unmarshal([]byte(line), &v))
		verdicts = append(verdicts, v)
	}
	return verdicts, errors.String(), err
}

func (sdk TypeScriptSDK) SuiteProgram() string {
	return filepath.Join(string(sdk), "dist/test/conformance.js")
}

// PythonSDK returns the path of a file of the Python SDK. Without Python, it skips the test.
func PythonSDK(t *testing.T, path ...string) string {
	t.Helper()
	if len(path) == 0 {
		SkipUnless(t, "Python 3.9 or later", "python3", "-c", "import ssl, sys; sys.exit(sys.version_info < (3, 9))")
	}
	abs, err := filepath.Abs(filepath.Join(append([]string{"..", "sdk", "python"}, path...)...))
	Must(t, err)
	return abs
}

func PythonEnv(t *testing.T) []string {
	t.Helper()
	return []string{"PYTHONPATH=" + PythonSDK(t), "EDRI_BINARY=" + filepath.Join(Binaries, "edri")}
}

// TypeScriptSDK is the folder of a compiled SDK.
type TypeScriptSDK string

func (sdk TypeScriptSDK) Command(t *testing.T, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(Within(t, 5*time.Minute), program, args...)
	cmd.Dir = string(sdk)
	cmd.Env = append(os.Environ(), "EDRI_BINARY="+Binaries+"/edri", "EDRI_TLS=", "EDRI_TOKEN=", "EDRI_TOKEN_FILE=", "EDRI_HOST_URL=")
	return cmd
}

func (sdk TypeScriptSDK) Run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := sdk.Command(t, program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}
