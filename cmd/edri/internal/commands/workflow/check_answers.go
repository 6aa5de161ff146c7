package workflow

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/workflows"
)

// exportAnswers writes a workflow's answers about changed calls into the folder with its histories, so that a check
// pauses the same runs as the cluster.
func exportAnswers(ctx context.Context, c *client.Client, workflow, folder string) error {
	list, err := c.WorkflowWorkers(ctx, workflow)
	if err != nil {
		return err
	}
	var answers []changes.Answer
	for _, w := range list {
		for _, a := range w.Answers {
			answer := changes.Answer{Name: a.Name, Until: a.Until.UnixNano()}
			if a.Work == workflows.SameWork {
				answer.SameAs = cmp.Or(a.RenamedTo, a.Name)
			}
			answers = append(answers, answer)
		}
	}
	path := filepath.Join(folder, checking.AnswersFile)
	if len(answers) == 0 {
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	data, err := json.Marshal(answers)
	if err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o644)
}
