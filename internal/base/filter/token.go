package filter

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

// Token is a word of a filter.
type Token struct {
	Kind TokenKind
	// Text is the token as it was written. A quoted text is without its quotation marks and escapes.
	Text string

	setting string // the filter's name in errors
	column  int    // in characters, from 1
	name    string // the beginning of a word, before its steps
	steps   []step

	beforeUnequal bool // the token is the field of a comparison with !=
}

// TokenKind says how a token is written.
type TokenKind int

// The kinds of tokens. A Word is a field or a keyword.
const (
	end  TokenKind = iota
	mark           // an operator, a parenthesis or a comma
	Word
	Text
	Number
)

// Errorf returns an *event.Error invalid that names the token's column.
func (t Token) Errorf(format string, args ...any) error {
	return event.Errorf(event.CodeInvalid, "%s, column %d: %s", t.setting, t.column, fmt.Sprintf(format, args...))
}

func (t Token) is(kind TokenKind, text string) bool { return t.Kind == kind && t.Text == text }

const (
	letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
	digits  = "0123456789"
)

// lexer divides a filter into tokens.
type lexer struct {
	setting string
	rest    string
	column  int // of rest
}

func newLexer(setting, text string) (lexer, error) {
	l := lexer{setting: setting, rest: text, column: 1}
	if len(text) > MaxBytes {
		return l, event.TooLarge(setting+" in bytes", int64(len(text)), MaxBytes)
	}
	if !utf8.ValidString(text) {
		return l, l.here().Errorf("is no UTF-8")
	}
	return l, nil
}

// here returns an empty token at the lexer's place.
func (l *lexer) here() Token { return Token{setting: l.setting, column: l.column} }

// take moves past n bytes and returns them.
func (l *lexer) take(n int) string {
	text := l.rest[:n]
	l.rest = l.rest[n:]
	l.column += utf8.RuneCountInString(text)
	return text
}

// takeAll moves past the characters that are in chars, and returns them.
func (l *lexer) takeAll(chars string) string {
	return l.take(len(l.rest) - len(strings.TrimLeft(l.rest, chars)))
}

// sees reports whether the next character is in chars.
func (l *lexer) sees(chars string) bool {
	return l.rest != "" && strings.IndexByte(chars, l.rest[0]) >= 0
}

// read returns the next token.
func (l *lexer) read() (t Token, err error) {
	l.takeAll(" \t\r\n")
	t = l.here()
	switch {
	case l.rest == "":
	case l.sees(letters):
		begin := l.rest
		t.Kind, t.name = Word, l.takeAll(letters+digits)
		t.steps, err = l.steps()
		t.Text = begin[:len(begin)-len(l.rest)]
	case l.sees(digits + "+-."):
		t.Kind, t.Text = Number, l.takeAll(letters+digits+"+-.")
	case l.sees(`"'`):
		t.Kind = Text
		t.Text, err = l.quoted()
	case l.sees("!<>") && strings.HasPrefix(l.rest[1:], "="):
		t.Kind, t.Text = mark, l.take(2)
	case l.sees("(),=!<>"):
		t.Kind, t.Text = mark, l.take(1)
	default:
		r, _ := utf8.DecodeRuneInString(l.rest)
		err = t.Errorf("%q means nothing%s", r, hintFor(string(r)))
	}
	return t, err
}

// quoted reads a text in quotation marks.
func (l *lexer) quoted() (string, error) {
	var text strings.Builder
	for i := 1; i < len(l.rest); i++ {
		if l.rest[i] == l.rest[0] {
			l.take(i + 1)
			return text.String(), nil
		}
		if l.rest[i] == '\\' && i+1 < len(l.rest) {
			if strings.IndexByte(`\"'`, l.rest[i+1]) < 0 {
				l.take(i)
				return "", l.here().Errorf(`only \ or a quotation mark may follow a \; write any other character as it is`)
			}
			i++
		}
		text.WriteByte(l.rest[i])
	}
	return "", l.here().Errorf("the text that begins here does not end")
}

// hintFor returns the end of an error about a word that other languages have.
func hintFor(word string) string {
	switch lower := strings.ToLower(word); lower {
	case "&":
		return "; write and"
	case "|":
		return "; write or"
	case "!":
		return "; write not or !="
	case "=", ">":
		return "; write = for equal, != for unequal, and >= for at least"
	case "[":
		return "; write a list as in (1, 2)"
	case "like", "~", "*", "%":
		return `; for a part of a text write prefix "a" or contains "a"`
	case "is":
		return "; write exists FIELD, or not exists FIELD"
	case "between":
		return "; write a >= 1 and a <= 2"
	case "not":
		return "; write not before the field"
	case ":", "@", "/", "`", "“", "”", "‘", "’":
		return `; write a text or a time between " and "`
	case "and", "or", "in", "prefix", "contains":
		if word != lower {
			return "; write " + lower + " in lower case"
		}
	}
	return ""
}
