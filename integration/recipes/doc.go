// Package recipes tests the programs of examples/recipes with the libraries that make recipes installs.
//
// A test types the commands of a page of docs/recipes, and kills the worker in the middle of a step. PostgreSQL, a mock
// API or the callers' own records then judge the result. The tests of the agents need Chromium, and are in
// integration/browser. make soak runs the recipes, and make test-all checks that the pages show the programs.
//
// The pages show whole files. After you change a program, copy it to its page:
//
//	go test ./integration/recipes -run TestPagesShowThePrograms -update
package recipes
