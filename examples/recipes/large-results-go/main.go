// This worker passes a large result from one step to the next by reference.
package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// Reference names an object in S3.
type Reference struct {
	Bucket string `json:"bucket"`
	Key    string `json:"key"`
}

var s3 *minio.Client

func store(ctx context.Context, data []byte) (Reference, error) {
	key := fmt.Sprintf("results/%s/%x", workflows.EffectID(ctx), sha256.Sum256(data))
	ref := Reference{Bucket: os.Getenv("BUCKET"), Key: key}
	_, err := s3.PutObject(ctx, ref.Bucket, ref.Key, bytes.NewReader(data), int64(len(data)), minio.PutObjectOptions{})
	return ref, err
}

func load(ctx context.Context, ref Reference) (*bytes.Buffer, error) {
	object, err := s3.GetObject(ctx, ref.Bucket, ref.Key, minio.GetObjectOptions{})
	if err != nil {
		return nil, err
	}
	defer object.Close()
	var data bytes.Buffer
	_, err = data.ReadFrom(object)
	return &data, err
}

var render = workflows.NewStep("render", func(ctx context.Context, rows int64) (Reference, error) {
	var data []byte
	for n := range rows {
		data = fmt.Appendf(data, "%d,%d\n", n, n*n)
	}
	return store(ctx, data)
})

var deliver = workflows.NewStep("deliver", func(ctx context.Context, ref Reference) (none struct{}, _ error) {
	data, err := load(ctx, ref)
	if err != nil {
		return none, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, os.Getenv("SERVICE_URL")+"/reports", data)
	if err != nil {
		return none, err
	}
	request.Header.Set("Idempotency-Key", workflows.EffectID(ctx))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return none, err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return none, fmt.Errorf("the service answered %s", response.Status)
	}
	return none, nil
}, workflows.StepOptions{StartToClose: 5 * time.Minute})

var report = workflows.Define("report", 1, func(ctx workflows.Context, rows int64) (Reference, error) {
	ref, err := render.Do(ctx, rows)
	if err == nil {
		_, err = deliver.Do(ctx, ref)
	}
	return ref, err
})

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := work(ctx); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func work(ctx context.Context) error {
	endpoint, err := url.Parse(os.Getenv("AWS_ENDPOINT_URL"))
	if err != nil {
		return err
	}
	s3, err = minio.New(endpoint.Host, &minio.Options{Creds: credentials.NewEnvAWS(), Secure: endpoint.Scheme == "https"})
	if err != nil {
		return err
	}
	c, err := client.New(client.FromEnv())
	if err != nil {
		return err
	}
	defer c.Close()
	runner, err := workflows.NewRunner(workflows.Config{}, report)
	if err != nil {
		return err
	}
	return runner.Run(ctx, c)
}
