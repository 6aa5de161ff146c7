// Package textfile reads text as editors and shells save it. Notepad may begin a file with a byte-order
// mark, and the operator > of Windows PowerShell writes UTF-16.
package textfile
