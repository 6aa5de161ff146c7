package explain

import (
	"regexp"
	"slices"
	"strings"

	"github.com/edri-io/edri/workflows"
)

// How many calls of a stack are shown.
const (
	shownGoFrames     = 3
	shownScriptFrames = 8
)

var (
	pythonFrame = regexp.MustCompile(`(?m)^[ |]*(File ".*", line \d+, in .*)(?:\n(?: +\| )?    ([^ |].*))?`)
	nodeFrame   = regexp.MustCompile(`(?m)^ +(at .*:\d+:\d+\)?)$`)
	goRoot      = regexp.MustCompile(`(?m)^\t(.*/src/)runtime/`)

	// sdkFrame finds edri's own calls, and libraryFrame those of runtimes and installed packages.
	sdkFrame = regexp.MustCompile(`[/\\]edri[/\\](_[\w/\\]+|flow)\.py"|(node_modules/(@[^/]+/)?edri|sdk/typescript)/(dist|src)/|` +
		`^(created by )?github\.com/edri-io/edri/(workflows(/internal/\w+)?|internal/format/run)\.`)
	libraryFrame = regexp.MustCompile(`(site|dist)-packages|lib(64)?/python3|"<frozen |node_modules|[ (]node:|/pkg/mod/`)
)

// Frames returns the calls of the user's code in a stack of Go, Python or JavaScript, the innermost first. If
// there are none, it returns the calls of libraries.
func Frames(stack string) (lines []string) {
	frames, limit := scriptFrames(stack), shownScriptFrames
	if frames == nil {
		frames, limit = goFrames(stack), shownGoFrames
	}
	frames = without(frames, sdkFrame.MatchString)
	if root := goRoot.FindStringSubmatch(stack); root != nil {
		frames = without(frames, func(frame string) bool { return strings.Contains(frame, "\t"+root[1]) })
	}
	frames = without(frames, libraryFrame.MatchString)
	for _, frame := range frames[:min(len(frames), limit)] {
		lines = append(lines, strings.Split(strings.ReplaceAll(frame, "\t", "    "), "\n")...)
	}
	if len(frames) > limit {
		lines = append(lines, "…")
	}
	return lines
}

// without drops some frames, unless none would be left.
func without(frames []string, drop func(string) bool) []string {
	if rest := slices.DeleteFunc(slices.Clone(frames), drop); len(rest) > 0 {
		return rest
	}
	return frames
}

func scriptFrames(stack string) (frames []string) {
	for _, found := range slices.Backward(pythonFrame.FindAllStringSubmatch(stack, -1)) {
		frames = append(frames, strings.TrimSpace(found[1]+"\n\t"+found[2]))
	}
	for _, found := range nodeFrame.FindAllStringSubmatch(stack, -1) {
		frames = append(frames, found[1])
	}
	return frames
}

// goFrames returns calls of two lines each. After a panic they begin with the function that panicked.
func goFrames(stack string) (frames []string) {
	lines := strings.FieldsFunc(stack, func(r rune) bool { return r == '\n' })
	if len(lines) > 0 && strings.HasPrefix(lines[0], "goroutine ") {
		lines = lines[1:]
	}
	for pair := range slices.Chunk(lines, 2) {
		frames = append(frames, strings.Join(pair, "\n"))
	}
	frames = frames[1+slices.IndexFunc(frames, func(frame string) bool { return strings.HasPrefix(frame, "panic(") }):]
	return without(frames, func(frame string) bool { return strings.HasPrefix(frame, "runtime.") })
}

// Frames returns the calls in which the last attempt of a step has failed, if its worker reported them.
func (i *Item) Frames() []string {
	if i.Err == nil {
		return nil
	}
	return Frames(i.stack)
}

// IsPanic reports whether an error's details are a raw stack, which Item.Frames shows better.
func IsPanic(e *workflows.Error) bool { return e.Type == workflows.ErrorPanic }
