package compat_test

const warningHasCode = "a warning on standard error ends with its code"

// exceptions has all failures of the last release's tests that are no break, by suite. A change that fits no
// exceptionKind belongs to the newest defaults. Empty the table after a release.
var exceptions = map[string][]exception{
	"edri-server": {
		{"print_config", "txtar:4: stdout and want.yaml differ", textForPeople, "the list of all settings has archive-must-finish"},
	},
	"python-client": {
		{"test_imports.Imports.test_no_modules_import_each_other", "KeyError: '_loop'", privateName, "the private modules lie in folders"},
	},
	"edri": {
		{"import", "txtar:25: no match", wrongResult, "a repeated import reports an id conflict again"},
		{"input", "txtar:87: no match", textForPeople, warningHasCode},
		{"input", "txtar:90: no match", textForPeople, warningHasCode},
		{"input", "txtar:92: no match", textForPeople, warningHasCode},
		{"input", "txtar:94: no match", textForPeople, warningHasCode},
		{"input", "txtar:96: no match", textForPeople, warningHasCode},
		{"input", "txtar:98: no match", textForPeople, warningHasCode},
		{"input", "txtar:100: no match", textForPeople, warningHasCode},
		{"input", "txtar:118: no match", textForPeople, warningHasCode},
		{"input", "txtar:120: no match", textForPeople, warningHasCode},
		{"input", "txtar:121: no match", textForPeople, warningHasCode},
		{"input", "txtar:129: no match", textForPeople, warningHasCode},
		{"input", "txtar:134: no match", textForPeople, warningHasCode},
		{"schedule_warnings", "txtar:3: no match", textForPeople, warningHasCode},
		{"schedule_warnings", "txtar:10: no match", textForPeople, warningHasCode},
	},
}
