package objects

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"
)

// s3Transport corrects the library's lists, and notes whether answers name versions of objects.
type s3Transport struct {
	next       http.RoundTripper
	keys       *credentials.Credentials
	sawVersion *atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (t s3Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	r, err := t.withOnePageParameter(r)
	if err != nil {
		return nil, err
	}
	answer, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if id := answer.Header.Get("X-Amz-Version-Id"); id != "" && id != "null" {
		t.sawVersion.Store(true)
	}
	if r.URL.Query().Has("list-type") && answer.StatusCode == http.StatusOK && !isList(answer) {
		return nil, errors.Join(errors.New("the answer is not a list of objects"), answer.Body.Close())
	}
	return answer, nil
}

// withOnePageParameter removes start-after from a request with a continuation token, and signs the request
// again. The library sends both parameters, which some servers refuse.
func (t s3Transport) withOnePageParameter(r *http.Request) (*http.Request, error) {
	query := r.URL.Query()
	if !query.Has("start-after") || !query.Has("continuation-token") {
		return r, nil
	}
	scope, _, ok := strings.Cut(r.Header.Get("Authorization"), "/s3/aws4_request")
	if !ok {
		return r, nil
	}
	region := scope[strings.LastIndex(scope, "/")+1:]
	keys, err := t.keys.GetWithContext(&credentials.CredContext{Client: &http.Client{Transport: t.next}})
	if err != nil {
		return nil, err
	}
	query.Del("start-after")
	r = r.Clone(r.Context())
	r.URL.RawQuery = query.Encode()
	return signer.SignV4(*r, keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken, region), nil
}

// isList looks at the beginning of an answer. The library would take a proxy's web page for an empty list.
func isList(answer *http.Response) bool {
	body := bufio.NewReader(answer.Body)
	head, _ := body.Peek(body.Size()) // a list that is cut off fails in the library
	answer.Body = struct {
		io.Reader
		io.Closer
	}{body, answer.Body}
	return bytes.Contains(head, []byte("ListBucket")) || bytes.Contains(head, []byte("ListObjects"))
}
