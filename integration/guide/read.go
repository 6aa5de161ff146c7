package guide

import (
	"fmt"
	"regexp"
	"strings"
)

// Chapter is the text from one heading of the second level to the next.
type Chapter struct {
	Title  string
	Blocks []Block
	Tables []Table
}

// Block is a fenced block, or a hidden command.
type Block struct {
	Language string // the word behind the fence
	Lines    []string
	Line     int    // of the opening fence, from 1
	Hidden   bool   // readers do not see it
	Retry    string // commands with this prefix are repeated until they succeed
}

// Table is a table without its line of dashes.
type Table struct {
	Header []string
	Rows   [][]string
	Line   int // of the header, from 1
}

const fence = "```"

var (
	hiddenCommand = regexp.MustCompile(`^<!-- (test|wait|retry): (.+) -->$`)
	exitComment   = regexp.MustCompile(` +# exits with (\d+).*`)
)

// until returns a command that repeats another until it succeeds.
func until(command string) string { return "until " + command + "; do sleep 0.2; done" }

// Read returns the chapters of a page and of the pages that continue it. Text before the first
// heading is a chapter without a title.
func Read(path string) ([]Chapter, error) {
	text, err := Text(path)
	if err != nil {
		return nil, err
	}
	chapters, err := parse(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return chapters, nil
}

func parse(text string) ([]Chapter, error) {
	chapters := []Chapter{{}}
	inBlock, inTable := false, false
	retry := "" // for the next block
	for i, line := range strings.Split(text, "\n") {
		at := &chapters[len(chapters)-1]
		isRow := !inBlock && strings.HasPrefix(line, "|")
		hidden := hiddenCommand.FindStringSubmatch(line)
		switch {
		case strings.HasPrefix(line, fence):
			inBlock = !inBlock
			if inBlock {
				at.Blocks = append(at.Blocks, Block{Language: strings.TrimPrefix(line, fence), Line: i + 1, Retry: retry})
				retry = ""
			}
		case inBlock:
			block := &at.Blocks[len(at.Blocks)-1]
			block.Lines = append(block.Lines, line)
		case hidden != nil && hidden[1] == "retry":
			retry = hidden[2]
		case hidden != nil:
			command := hidden[2]
			if hidden[1] == "wait" {
				command = until(command)
			}
			at.Blocks = append(at.Blocks, Block{Language: "sh", Lines: []string{command}, Line: i + 1, Hidden: true})
		case strings.HasPrefix(line, "## "):
			chapters = append(chapters, Chapter{Title: strings.TrimPrefix(line, "## ")})
		case isRow && !inTable:
			at.Tables = append(at.Tables, Table{Header: cells(line), Line: i + 1})
		case isRow && !strings.HasPrefix(line, "|-"):
			table := &at.Tables[len(at.Tables)-1]
			table.Rows = append(table.Rows, cells(line))
		}
		inTable = isRow
	}
	if inBlock {
		return nil, fmt.Errorf("a fenced block does not end")
	}
	return chapters, nil
}

// cells returns the cells of a row, without the backquotes around a whole cell.
func cells(row string) []string {
	parts := strings.Split(strings.Trim(row, "| "), "|")
	for i, p := range parts {
		p = strings.TrimSpace(p)
		if inner, ok := strings.CutPrefix(p, "`"); ok && strings.Index(inner, "`") == len(inner)-1 {
			p = strings.TrimSuffix(inner, "`")
		}
		parts[i] = p
	}
	return parts
}

// Find returns the chapter whose title contains the words.
func Find(chapters []Chapter, words string) (Chapter, error) {
	for _, c := range chapters {
		if strings.Contains(c.Title, words) {
			return c, nil
		}
	}
	return Chapter{}, fmt.Errorf("no chapter %q", words)
}

// Commands returns the commands of all blocks.
func (c *Chapter) Commands() []string {
	var commands []string
	for _, b := range c.Blocks {
		commands = append(commands, b.Commands()...)
	}
	return commands
}

// Commands returns the lines of a shell block, each with its continuation lines, without lines of
// comment. A line continues a command if it is indented or follows a backslash.
func (b Block) Commands() []string {
	if b.Language != "sh" {
		return nil
	}
	var commands []string
	goesOn := false
	for _, line := range b.Lines {
		switch {
		case goesOn, len(commands) > 0 && strings.HasPrefix(line, " "):
			commands[len(commands)-1] += "\n" + line
		case line == "" || strings.HasPrefix(line, "#"):
			continue
		default:
			commands = append(commands, line)
		}
		goesOn = strings.HasSuffix(line, `\`)
	}
	for i, command := range commands {
		commands[i] = exitComment.ReplaceAllString(command, "; test $$? -eq $1")
		if b.Retry != "" && strings.HasPrefix(command, b.Retry) {
			commands[i] = until(commands[i])
		}
	}
	return commands
}

// Hosts returns the machines on which a block is typed, if its first line is like "# on n2 n3".
func (b Block) Hosts() []string {
	if len(b.Lines) == 0 || !strings.HasPrefix(b.Lines[0], "# on n") {
		return nil
	}
	return strings.Fields(b.Lines[0])[2:]
}

// Files returns the text of the chapter's YAML blocks by the name that their
// first line, a comment, gives them.
func (c *Chapter) Files() map[string]string {
	files := map[string]string{}
	for _, b := range c.Blocks {
		if b.Language != "yaml" || len(b.Lines) == 0 {
			continue
		}
		if name, ok := strings.CutPrefix(b.Lines[0], "# "); ok && !strings.Contains(name, " ") {
			files[name] = strings.Join(b.Lines, "\n") + "\n"
		}
	}
	return files
}
