// Command suite runs go test for the Makefile. It prints each package's result when it comes, the output of
// failed tests, and a summary of the tests that passed, failed and were skipped.
//
//	suite [-modules 'DIR…'] [-missing FILE] [-remaining FILE] -- FLAG… ./PACKAGE…
//
// The summary groups skipped tests by their message, so that message should name the command that enables the
// test. A test that leaves out only a part of itself logs a line that begins with "left out: ". A line that begins
// with "result: " is printed even if its test passes.
//
// With -short, the file of -remaining gets the tests that did not pass in full, with their packages. Without -short, that
// file takes the place of the packages in the arguments. So CI runs make test and make test-all, and repeats no test.
package main
