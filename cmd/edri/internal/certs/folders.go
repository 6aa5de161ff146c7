package certs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/edri-io/edri/internal/pki"
)

// holderFolders returns the folders of nodes and clients among the paths and their subfolders.
func holderFolders(paths []string) ([]string, error) {
	return foldersOf(paths, func(dir string) (bool, error) {
		_, err := pki.In(dir)
		if errors.Is(err, pki.ErrNoCertificate) {
			return false, nil
		}
		return err == nil, err
	})
}

// foldersOf returns each path that is a wanted folder, or else its subfolders that are.
func foldersOf(paths []string, is func(dir string) (bool, error)) ([]string, error) {
	var found []string
	add := func(dir string) (bool, error) {
		ok, err := is(dir)
		if ok && !slices.Contains(found, dir) {
			found = append(found, dir)
		}
		return ok, err
	}
	for _, path := range paths {
		path = filepath.Clean(path)
		ok, err := add(path)
		if err != nil {
			return nil, err
		}
		if ok {
			continue
		}
		entries, err := os.ReadDir(path)
		if err != nil {
			return nil, fmt.Errorf("look for certificates: %w", err)
		}
		some := false
		for _, entry := range entries {
			if !entry.IsDir() {
				continue
			}
			ok, err := add(filepath.Join(path, entry.Name()))
			if err != nil {
				return nil, err
			}
			some = some || ok
		}
		if !some {
			return nil, fmt.Errorf("%s: %w, and neither have its subfolders", path, pki.ErrNoCertificate)
		}
	}
	return found, nil
}

// readAuthority reads the authority that signs.
func readAuthority(dir string) (*pki.Authority, error) {
	authority, err := pki.ReadAuthority(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("--ca %s: no authority found; name a folder with ca.crt and ca.key: %w", dir, err)
	}
	return authority, err
}
