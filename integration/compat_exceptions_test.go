package integration

// exceptions has all failures of the last release's tests that are no break, by suite. A change that fits no
// exceptionKind belongs to the newest defaults. Empty the table after a release.
var exceptions = map[string][]exception{}
