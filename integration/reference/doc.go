// Package reference keeps the manual's reference pages equal to the code.
//
// A page in docs/reference has an introduction that is written by hand, and generated sections.
// A test builds each section and passes it to Check. "make reference" runs the same tests, and
// makes Check write the sections.
//
// The descriptions of commands, settings, metrics and Prometheus alerts come from the code.
// Error codes, alarms and the keys of a site file have no description in the code. For these
// items the code supplies the list, and you write each description on the page.
//
// The tests of this package parse source files instead of importing them. Thus they also find
// metrics that an idle node does not report, and constants that are not exported.
package reference
