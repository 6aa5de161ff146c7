package main

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// Photo is the picture for an order's cup.
type Photo struct {
	ID   string        `json:"id"` // of the order
	File managers.File `json:"photo"`
}

const (
	storePhoto = schema.Request[Photo, Photo]("photo.store")
	fetchPhoto = schema.Tunnel[Photo, []byte]("photo.fetch")
)

// store copies an uploaded photo from the gateway to the shop's folder. The file is named by its digest, so
// another attempt does no harm.
func (s shop) store(ctx context.Context, p Photo) (Photo, error) {
	if err := s.load(ctx, "orders/"+p.ID, new(Order)); err != nil {
		return p, err
	}
	upload, err := p.File.Open(ctx)
	if err != nil {
		return p, err
	}
	defer upload.Close()
	content := bufio.NewReader(upload)
	head, err := content.Peek(512)
	if err != nil && err != io.EOF {
		return p, err
	}
	if p.File.Type = http.DetectContentType(head); !strings.HasPrefix(p.File.Type, "image/") { // the customer may claim any type
		return p, &managers.Problem{Status: http.StatusUnprocessableEntity, Title: "That is no photo. Choose a JPEG, PNG, GIF or WebP file."}
	}
	if err := writeFile(filepath.Join(s.photos, p.File.SHA256), content); err != nil {
		return p, err
	}
	managers.EffectsFrom(ctx).Put("shop", "photos/"+p.ID, p.File)
	return p, nil
}

// writeFile creates a file that is either complete or missing.
func writeFile(path string, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), "incomplete-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = io.Copy(f, content)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// fetch sends an order's photo as a download.
func (s shop) fetch(ctx context.Context, t *managers.Tunnel[Photo, []byte]) error {
	var photo managers.File
	if err := s.load(ctx, "photos/"+t.First().ID, &photo); err != nil {
		return err
	}
	f, err := os.Open(filepath.Join(s.photos, photo.SHA256))
	if err != nil {
		return err
	}
	defer f.Close()
	if err := t.SendFile(schema.File{Name: photo.Name, Type: photo.Type, Size: photo.Size}); err != nil {
		return err
	}
	_, err = io.Copy(t.Writer(), f)
	return err
}
