package sdk_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func isChecked(t *testing.T, sdk harness.TypeScriptSDK) {
	checkFindsDivergence(t, "conformance.js:", nil, "node", sdk.SuiteProgram())
}

func survivesFaults(t *testing.T, sdk harness.TypeScriptSDK) {
	surviveFaults(t, 1, nil, "node", sdk.SuiteProgram())
}
