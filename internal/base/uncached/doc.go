// Package uncached keeps the results of a package's tests out of Go's cache.
//
// Go reuses a result as long as the test binary and the files that it has read are unchanged. Go does not see the
// files that a child process reads. So a test that builds edri or starts an SDK would still pass after that
// program was broken. The tests of such a package import this one:
//
//	import _ "github.com/edri-io/edri/internal/base/uncached"
//
// internal/project/cache_test.go checks that they do, and that it works.
package uncached

import (
	"os"
	"slices"
	"strings"
)

// With this flag, go test asks for a log of the files that the tests read. It caches no result without that log.
func init() {
	os.Args = slices.DeleteFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.testlogfile=") })
}
