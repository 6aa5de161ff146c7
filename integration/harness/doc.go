// Package harness has the helpers that several packages of integration/tests share. They start nodes and loads,
// run commands, type the manual's pages, and unpack released versions. A helper with one user stays with that user.
//
// [Main] builds the binaries, and runs the tests in the folder integration. So "testdata" and "../docs" mean the same
// in every package.
package harness
