package accounts

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
)

const (
	algorithm = "pbkdf2_sha256"
	// iterations is OWASP's recommendation for PBKDF2 with SHA-256.
	iterations = 600_000
	// maxIterations bounds the time for a hash that another program has written.
	maxIterations = 10_000_000
)

// hashOf returns the hash of a password, with a new salt.
func hashOf(password string) string { return derive(password, rand.Text(), iterations) }

func derive(password, salt string, rounds int) string {
	key, err := pbkdf2.Key(sha256.New, password, []byte(salt), rounds, sha256.Size)
	if err != nil { // in FIPS mode, another program's salt may be too short
		return ""
	}
	return fmt.Sprintf("%s$%d$%s$%s", algorithm, rounds, salt, base64.StdEncoding.EncodeToString(key))
}

// matches reports whether a password has a hash. A missing or malformed hash takes the usual time.
func matches(password, hash string) bool {
	parts, rounds := strings.Split(hash, "$"), 0
	if len(parts) == 4 && parts[0] == algorithm {
		rounds, _ = strconv.Atoi(parts[1])
	}
	if rounds < 1 || rounds > maxIterations {
		hashOf(password)
		return false
	}
	return subtle.ConstantTimeCompare([]byte(derive(password, parts[2], rounds)), []byte(hash)) == 1
}
