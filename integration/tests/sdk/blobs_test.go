package sdk_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// These programs put their input as a blob, and print the id and the blob's bytes.
const (
	pythonCopiesBlob = `import sys, edri
with edri.Client(timeout=120) as client:
    blob = client.put_blob(sys.stdin.buffer, name="python")
    sys.stdout.buffer.write(blob.id.encode())
    sys.stdout.buffer.writelines(client.read_blob(blob))`
	typeScriptCopiesBlob = `import { Client } from "edri";
const client = new Client({ timeoutMs: 120_000 });
const blob = await client.putBlob(process.stdin, { name: "typescript" });
process.stdout.write(blob.id);
for await (const piece of client.readBlob(blob)) process.stdout.write(piece);
await client.close();`
)

// The leader is also the node that both programs use.
func putsBlobsWhileANodeDies(t *testing.T, sdk harness.TypeScriptSDK) {
	ctx := harness.Within(t, 5*time.Minute)
	c := harness.Start(t, 3)
	leader, err := c.Leader(ctx)
	harness.Must(t, err)
	servers := leader.URL()
	for _, n := range c.Followers(leader) {
		servers += "," + n.URL()
	}
	content := make([]byte, 6<<20)
	rand.Read(content)
	half := len(content) / 2 // more than a pipe and the programs' buffers hold

	var finishers []func()
	for name, cmd := range map[string]*exec.Cmd{
		"python":     exec.CommandContext(ctx, "python3", "-B", "-c", pythonCopiesBlob),
		"typescript": exec.CommandContext(ctx, "node", "--input-type=module", "-e", typeScriptCopiesBlob),
	} {
		var out, log bytes.Buffer
		cmd.Dir, cmd.Stdout, cmd.Stderr = string(sdk), &out, &log
		cmd.Env = append(cmd.Environ(), "PYTHONPATH="+harness.PythonSDK(t), "EDRI_URL="+servers)
		input, err := cmd.StdinPipe()
		harness.Must(t, err)
		harness.Must(t, cmd.Start())
		_, _ = input.Write(content[:half]) // a failure shows in the output
		finishers = append(finishers, func() {
			_, _ = input.Write(content[half:])
			_ = input.Close()
			err := cmd.Wait()
			if want := fmt.Sprintf("%s/%x%s", name, sha256.Sum256(content), content); err != nil || out.String() != want {
				t.Errorf("%s: got %d bytes and %v, want %d bytes\n%s", name, out.Len(), err, len(want), &log)
			}
		})
	}
	harness.Must(t, leader.Kill())
	for _, finish := range finishers {
		finish()
	}
}

var render = workflows.NewStep("render", func(ctx context.Context, rows int) (workflows.Blob, error) {
	table := strings.NewReader(strings.Repeat("a,b\n", rows))
	return workflows.PutBlob(ctx, "", table, workflows.BlobOptions{Type: "text/csv"})
})

var measure = workflows.NewStep("measure", func(ctx context.Context, table workflows.Blob) (int64, error) {
	content, err := workflows.OpenBlob(ctx, table.ID)
	if err != nil {
		return 0, err
	}
	defer content.Close()
	return io.Copy(io.Discard, content)
})

func TestTheGoStepsOfTheGuideToBlobsPassABlob(t *testing.T) {
	t.Parallel()
	report := workflows.Define("report", 1, func(ctx workflows.Context, rows int) (int64, error) {
		table, err := render.Do(ctx, rows)
		if err != nil {
			return 0, err
		}
		return measure.Do(ctx, table)
	})
	if size, err := workflowstest.Execute(t, report, 1<<19); size != 2<<20 || err != nil {
		t.Errorf("got %d and %v, want %d", size, err, 2<<20)
	}
}
