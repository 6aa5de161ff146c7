package checking

import "path/filepath"

// FailedFolder is the subfolder with the histories of failed runs. No workflow's folder begins with a dot.
const FailedFolder = ".failed"

// IsOfFailedRun reports whether a file, named within the check's folder, is in FailedFolder.
func IsOfFailedRun(file string) bool { return filepath.Dir(filepath.Dir(file)) == FailedFolder }
