package integration

import (
	"path/filepath"
	"testing"
)

func (sdk typeScriptSDK) suiteProgram() string {
	return filepath.Join(string(sdk), "dist/test/conformance.js")
}

func (sdk typeScriptSDK) isChecked(t *testing.T) {
	checkFindsDivergence(t, "conformance.js:", nil, "node", sdk.suiteProgram())
}

func (sdk typeScriptSDK) survivesFaults(t *testing.T) {
	surviveFaults(t, 1, nil, "node", sdk.suiteProgram())
}
