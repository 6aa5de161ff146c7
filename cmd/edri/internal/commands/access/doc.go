// Package access implements `edri roles`, `edri tokens`, `edri people` and `edri whoami`, which manage
// permissions and credentials.
package access
