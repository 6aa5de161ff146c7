package sql

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"unicode"

	"golang.org/x/term"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/sqldb"
	"github.com/edri-io/edri/server/explain"
)

const (
	promptHelp      = "End a statement with a semicolon. Ctrl-C cancels it. Other commands: .tables, .help, .quit"
	maxHistoryLines = 1000
	ctrlC           = 3
)

// prompt runs statements from a terminal until .quit or Ctrl-D. Each entry is a transaction with its own :last.
func (r *sqlRunner) prompt(ctx context.Context, keyboard *os.File) error {
	signal.Ignore(os.Interrupt) // it ends only the statement that runs
	editor := newLineEditor(keyboard, output.Unfiltered(r.Stderr))
	history := readSQLHistory(r.App)
	editor.terminal.History = history
	r.Note(promptHelp)
	var failed error
	for {
		script, err := editor.readScript(ctx)
		if err != nil {
			return err
		}
		switch command := promptCommand(script); command {
		case "":
			line, _ := sqldb.Complete(script)
			if err := history.remember(line); err != nil {
				r.WarnOperator("the history is not saved: " + err.Error())
			}
		case "quit", "exit", "q":
			return failed
		case "tables", "schema", "d":
			script = sqldb.ListTables
		case "help":
			r.Note(sqlHelp)
			continue
		default:
			r.Note(promptHelp)
			continue
		}
		if !r.runEntry(ctx, script) && !output.OnTerminal(output.Unfiltered(r.Stdout)) {
			failed = errors.New("a statement failed, so the output is incomplete")
		}
	}
}

func (r *sqlRunner) runEntry(ctx context.Context, script string) (ok bool) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	defer signal.Ignore(os.Interrupt)
	err := r.runScript(ctx, script)
	if err != nil && ctx.Err() != nil {
		err = app.ErrInterrupted
	}
	if err != nil {
		r.Note("edri: " + explain.Printable(err.Error()))
	}
	return err == nil
}

// promptCommand returns the name of the prompt's own command in a text, or "" for SQL.
func promptCommand(text string) string {
	text = strings.Trim(text, " ;\n")
	if text == "quit" || text == "exit" || text == "help" || strings.IndexAny(text, `.\`) == 0 {
		return strings.TrimLeft(text, `.\`)
	}
	return ""
}

// lineEditor reads lines from a terminal.
type lineEditor struct {
	io.Writer // the screen
	keyboard  *os.File
	terminal  *term.Terminal
	canceled  bool // Ctrl-C ended the last line
}

func newLineEditor(keyboard *os.File, screen io.Writer) *lineEditor {
	e := &lineEditor{Writer: screen, keyboard: keyboard}
	e.terminal = term.NewTerminal(e, "")
	return e
}

// Read gives the terminal one byte. Package term would take Ctrl-C for the end of the input, and drop a pasted tab.
func (e *lineEditor) Read(b []byte) (int, error) {
	n, err := e.keyboard.Read(b[:1])
	e.canceled = n == 1 && b[0] == ctrlC
	switch b[0] {
	case ctrlC:
		b[0] = '\r'
	case '\t':
		b[0] = ' '
	}
	return n, err
}

// readScript reads lines until they are whole statements or a command. The end of the input is .quit.
func (e *lineEditor) readScript(ctx context.Context) (script string, _ error) {
	fd := int(e.keyboard.Fd())
	state, err := term.MakeRaw(fd)
	if err != nil {
		return "", fmt.Errorf("set up the terminal: %w", err)
	}
	defer term.Restore(fd, state)
	if width, height, err := term.GetSize(fd); err == nil && width > 0 {
		_ = e.terminal.SetSize(width, height) // it fails only if the screen is gone
	}
	for {
		e.terminal.SetPrompt("sql> ")
		if script != "" {
			e.terminal.SetPrompt("...> ")
		}
		line, err := e.readLine(ctx)
		if errors.Is(err, io.EOF) {
			fmt.Fprint(e, "\r\n")
			return ".quit", nil
		}
		if err != nil {
			return "", err
		}
		script += line + "\n"
		if e.canceled || strings.Trim(script, " ;\n") == "" {
			script = ""
		}
		if _, ok := sqldb.Complete(script); ok || promptCommand(script) != "" {
			return script, nil
		}
	}
}

func (e *lineEditor) readLine(ctx context.Context) (string, error) {
	var line string
	done := make(chan error, 1)
	go func() { // if ctx ends first, this ends with the process
		var err error
		line, err = e.terminal.ReadLine()
		done <- err
	}()
	select {
	case err := <-done:
		return line, err
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
}

// sqlHistory has earlier statements, oldest first. Its file lies beside the saved contexts.
type sqlHistory struct {
	path  string // empty: nothing is saved
	lines []string
}

func readSQLHistory(a *app.App) *sqlHistory {
	contexts, err := a.ContextsPath()
	if err != nil {
		return &sqlHistory{}
	}
	h := &sqlHistory{path: filepath.Join(filepath.Dir(contexts), "sql_history")}
	h.load()
	return h
}

func (h *sqlHistory) load() {
	if text, err := os.ReadFile(h.path); err == nil {
		h.lines = strings.FieldsFunc(string(text), unicode.IsControl)
	}
}

// Add implements term.History. It ignores single lines, because remember gets whole statements.
func (*sqlHistory) Add(string) {}

// Len implements term.History.
func (h *sqlHistory) Len() int { return len(h.lines) }

// At implements term.History.
func (h *sqlHistory) At(age int) string { return h.lines[len(h.lines)-1-age] }

// remember adds a statement, unless a text in it has a line break. After an error it saves no more.
func (h *sqlHistory) remember(line string) error {
	h.load() // another prompt may have added lines
	if strings.Contains(line, "\n") || h.Len() > 0 && h.At(0) == line {
		return nil
	}
	h.lines = append(h.lines[max(h.Len()+1-maxHistoryLines, 0):], line)
	if h.path == "" {
		return nil
	}
	err := os.MkdirAll(filepath.Dir(h.path), 0o700)
	if err == nil {
		err = os.WriteFile(h.path, []byte(strings.Join(h.lines, "\n")+"\n"), 0o600)
	}
	if err != nil {
		h.path = ""
	}
	return err
}
