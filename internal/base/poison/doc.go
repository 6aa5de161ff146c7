// Package poison finds code that keeps borrowed memory for too long.
//
// The journal and the state hand out bytes that point into mapped files and reused buffers. Code that
// keeps them works in most tests, since the bytes change only later, when a file is packed or a
// page is used again. With EDRI_POISON in the environment, as in make test, readers get
// copies instead, which are overwritten at the moment when they stop being valid.
//
// Without the variable, a loan costs one comparison.
package poison
