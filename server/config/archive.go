package config

import (
	"errors"
	"log/slog"
	"path/filepath"
	"strings"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/secrets"
)

// OpenArchive calls nothing, so a node starts while its archive is away.
func (c *Config) OpenArchive() (consensus.ArchiveConfig, error) {
	if c.Archive == "" {
		return consensus.ArchiveConfig{}, nil
	}
	store, err := objects.OpenExisting(c.Archive, objects.WithSecret(c.SecretsDir(), c.ArchiveSecret))
	return consensus.ArchiveConfig{Store: store, Place: c.Archive, Lag: c.ArchiveLag, CheckBudget: c.ArchiveCheckBudget,
		MustFinish: c.ArchiveMustFinish}, err
}

// LogArchiveEndpoint logs which S3 server has the archive, and warns if a restore would use another.
func (c *Config) LogArchiveEndpoint(logger *slog.Logger) {
	if endpoint := objects.Endpoint(c.Archive, objects.S3Config{}); endpoint != "" {
		logger.Info("the archive is in a bucket", "endpoint", endpoint)
	}
	if warning := objects.EndpointWarning(c.Archive); warning != "" {
		logger.Warn("a restore would use another S3 server than this node", "reason", warning)
	}
}

func (c *Config) checkArchive() *problem {
	bucket := strings.HasPrefix(c.Archive, "s3://")
	if err := secrets.CheckName(c.ArchiveSecret); c.ArchiveSecret != "" && err != nil {
		return &problem{"archive-secret", err}
	}
	if encryption.IsKey(c.BackupKey) {
		return wrong("backup-key", "must be the name of a file in the secrets directory, and not the key itself")
	}
	_, err := c.OpenArchive()
	switch {
	case errors.Is(err, objects.ErrNoCredentials):
		return wrong("archive-secret", "is needed for a bucket: a file in the secrets folder with the keys, or aws for the machine's role")
	case err != nil:
		return &problem{"archive", err}
	case c.ArchiveSecret != "" && !bucket:
		return wrong("archive-secret", "is only for a bucket; set archive to s3://BUCKET/PREFIX")
	case c.Archive != "" && !bucket && isInside(c.Archive, c.DataDir):
		return wrong("archive", "is inside data-dir, and would be lost with it; name a folder on another disk")
	}
	return nil
}

// isInside reports whether a path is a folder or lies below it.
func isInside(path, folder string) bool {
	path, pathErr := filepath.Abs(path)
	folder, folderErr := filepath.Abs(folder)
	relative, err := filepath.Rel(folder, path)
	return errors.Join(pathErr, folderErr, err) == nil && filepath.IsLocal(relative)
}

// parsePlace reads a folder as any other path, and leaves a URL to checkArchive.
func parsePlace(s string) (string, error) {
	if strings.Contains(s, ":") {
		return s, nil
	}
	return parsePath(s)
}
