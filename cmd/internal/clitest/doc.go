// Package clitest turns the help of edri and edri-server into the manual's command reference.
// It fails a test if a command or flag lacks its description, or if an example has an unknown flag.
package clitest
