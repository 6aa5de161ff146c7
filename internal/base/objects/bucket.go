package objects

import (
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

type bucket struct {
	conn   *connection
	name   string
	prefix string             // empty, or ends with a slash
	sse    encrypt.ServerSide // nil: uploads have no header for server-side encryption
}

// openBucket never quotes a URL in an error, since a user may have put a secret there.
func openBucket(place string, cfg S3Config) (Store, error) {
	u, err := url.Parse(place)
	if err != nil || u.User != nil || u.Port() != "" || u.Fragment != "" || s3utils.CheckValidBucketName(u.Host) != nil {
		return nil, errors.New("must be s3://BUCKET/PREFIX with a valid bucket name, and without keys")
	}
	prefix := cmp.Or(strings.Trim(u.Path, "/"), ".")
	if !fs.ValidPath(prefix) {
		return nil, errors.New("the prefix may not have //, . or .. as a part")
	}
	parameters, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return nil, fmt.Errorf("read the parameters: %w", err)
	}
	for name, values := range parameters {
		if !slices.Contains([]string{"endpoint", "region", "sse", "sse-key"}, name) || values[0] == "" {
			return nil, fmt.Errorf("parameter %q: must be endpoint=URL, region=REGION, sse=ALGORITHM or sse-key=ID", name)
		}
	}
	cfg.Endpoint = endpointOf(u, cfg)
	cfg.Region = cmp.Or(parameters.Get("region"), cfg.Region)
	sse, err := serverSideEncryption(parameters.Get("sse"), parameters.Get("sse-key"))
	if err != nil {
		return nil, err
	}
	conn, err := newConnection(cfg)
	if err != nil {
		return nil, err
	}
	return &bucket{conn: conn, name: u.Host, prefix: keyPrefix(prefix), sse: sse}, nil
}

func serverSideEncryption(algorithm, key string) (encrypt.ServerSide, error) {
	switch {
	case algorithm == "aws:kms":
		return encrypt.NewSSEKMS(key, nil)
	case key != "":
		return nil, errors.New("the parameter sse-key needs sse=aws:kms")
	case algorithm == "AES256":
		return encrypt.NewSSE(), nil
	case algorithm != "":
		return nil, errors.New("the parameter sse must be AES256 or aws:kms")
	}
	return nil, nil
}

func keyPrefix(folder string) string {
	if folder == "." {
		return ""
	}
	return folder + "/"
}

// Put implements Store. It sends two checksums, since some servers ignore one of them.
func (b *bucket) Put(ctx context.Context, name string, content io.ReaderAt, size int64) error {
	md, sha := md5.New(), sha256.New()
	if _, err := io.CopyN(io.MultiWriter(md, sha), io.NewSectionReader(content, 0, size), size); err != nil {
		return fmt.Errorf("read the content of %s: %w", name, err)
	}
	borrowed := &borrowedContent{content: content}
	defer borrowed.release()
	return b.call(ctx, "put", name, timeFor(size), func(ctx context.Context, api *minio.Core) error {
		plain := minio.PutObjectOptions{DisableContentSha256: true} // turns aws-chunked off
		plain.ServerSideEncryption = b.sse
		_, err := api.PutObject(ctx, b.name, b.prefix+name, io.NewSectionReader(borrowed, 0, size), size,
			base64.StdEncoding.EncodeToString(md.Sum(nil)), hex.EncodeToString(sha.Sum(nil)), plain)
		return err
	})
}

// Get implements Store.
func (b *bucket) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	var options minio.GetObjectOptions
	if err := options.SetRange(offset, offset+length-1); err != nil {
		return nil, err
	}
	var data []byte
	err := b.call(ctx, "get", name, timeFor(length), func(ctx context.Context, api *minio.Core) error {
		body, _, _, err := api.GetObject(ctx, b.name, b.prefix+name, options)
		if err != nil {
			return err
		}
		defer body.Close()
		data, err = io.ReadAll(io.LimitReader(body, length+1))
		return err
	})
	if err == nil && int64(len(data)) != length {
		return nil, fmt.Errorf("get %s: asked for %d bytes from offset %d, and got %d", name, length, offset, len(data))
	}
	return data, err
}

// List implements Store.
func (b *bucket) List(ctx context.Context, folder string) ([]Object, error) {
	return b.ListAfter(ctx, folder, "", math.MaxInt)
}

// ListAfter implements Store.
func (b *bucket) ListAfter(ctx context.Context, folder, after string, limit int) ([]Object, error) {
	var list []Object
	err := b.call(ctx, "list", folder, listTimeout, func(ctx context.Context, api *minio.Core) error {
		options := minio.ListObjectsOptions{Prefix: b.prefix + keyPrefix(folder), Recursive: true, WithRestoreStatus: true}
		if after != "" {
			options.StartAfter = b.prefix + after
		}
		for o := range api.ListObjectsIter(ctx, b.name, options) {
			if o.Err != nil {
				return o.Err
			}
			if !strings.HasSuffix(o.Key, "/") { // some tools mark folders so
				list = append(list, Object{Name: strings.TrimPrefix(o.Key, b.prefix), Size: o.Size, Frozen: isFrozen(o)})
			}
			if len(list) == limit {
				break
			}
		}
		return ctx.Err() // the library cuts the list without an error
	})
	if len(list) == limit && !slices.IsSortedFunc(list, byName) { // the next page would skip objects
		return nil, fmt.Errorf("list s3://%s: the server does not sort its lists by name; use another kind of bucket", b.name)
	}
	slices.SortFunc(list, byName)
	return list, err
}

func isFrozen(o minio.ObjectInfo) bool {
	thawed := o.Restore != nil && !o.Restore.OngoingRestore
	return (o.StorageClass == "GLACIER" || o.StorageClass == "DEEP_ARCHIVE") && !thawed
}

// Delete implements Store.
func (b *bucket) Delete(ctx context.Context, name string) error {
	return ignoreMissing(b.call(ctx, "delete", name, callTimeout, func(ctx context.Context, api *minio.Core) error {
		return api.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{})
	}))
}

// call limits the time of a request, and sorts its error.
func (b *bucket) call(ctx context.Context, verb, name string, limit time.Duration, request func(context.Context, *minio.Core) error) error {
	if err := checkCall(ctx, name); err != nil {
		return err
	}
	api, err := b.conn.client()
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err = request(limited, api)
	answer := minio.ToErrorResponse(err)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case answer.StatusCode == http.StatusNotFound && answer.XMLName.Local == "": // the library has guessed the code
		err = fmt.Errorf("%w: %s answered 404 without an S3 error code; check the endpoint and any proxy", ErrUnavailable, b.conn.endpoint.Host)
	case answer.Code == minio.NoSuchKey:
		err = fs.ErrNotExist
	case answer.Code == "InvalidObjectState":
		err = ErrFrozen
	case answer.StatusCode == 0, answer.StatusCode == http.StatusTooManyRequests, answer.StatusCode >= http.StatusInternalServerError:
		err = fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return fmt.Errorf("%s s3://%s: %w", verb, path.Join(b.name, b.prefix, name), err)
}
