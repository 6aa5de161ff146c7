// Package textfile turns the bytes of a file into text. It reads UTF-8, the encoding that a byte-order mark names, or
// the encoding that the caller gives, and never guesses. Notepad may begin a file with such a mark, and the operator >
// of Windows PowerShell writes UTF-16 with a mark.
package textfile
