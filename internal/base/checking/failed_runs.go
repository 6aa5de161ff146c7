package checking

import "path/filepath"

// FailedFolder is the subfolder with the histories of failed runs. No workflow's folder begins with a dot.
const FailedFolder = ".failed"

// IsOfFailedRun reports whether a file, named within the check's folder, is in FailedFolder.
func IsOfFailedRun(file string) bool { return filepath.Dir(filepath.Dir(file)) == FailedFolder }

// AnswersFile has a workflow's answers about changed calls, in each folder with histories of that workflow.
const AnswersFile = "answers.json"
