package datadir

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

const (
	IdentityFile = "node.json"
	randomBytes  = 8
)

// Identity names the server that owns a data directory. The server's id has a random part, so a node with an emptied
// disk gets a new id. It must not use its old id, because it has lost its votes and acknowledged entries.
type Identity struct {
	Name   string `json:"name"`
	Random string `json:"random"`

	Checked bool `json:"-"` // the identity file has a valid checksum
}

// ServerID is the node's id in Raft's configuration: NAME.RANDOM.
func (i Identity) ServerID() raft.ServerID {
	return raft.ServerID(i.Name + "." + i.Random)
}

// NodeName returns the name in a server id.
func NodeName(id raft.ServerID) string {
	if dot := strings.LastIndexByte(string(id), '.'); dot >= 0 {
		return string(id[:dot])
	}
	return string(id)
}

// LoadIdentity reads the node's name and random id from the data directory. In a new directory it creates and stores
// them.
func LoadIdentity(seam fault.Seam, dir, name string) (Identity, error) {
	id, err := ReadIdentity(dir)
	if errors.Is(err, fs.ErrNotExist) {
		var random [randomBytes]byte
		_, _ = rand.Read(random[:]) // never fails (crypto/rand)
		id = Identity{Name: name, Random: hex.EncodeToString(random[:]), Checked: true}
		return id, id.Write(seam, dir)
	}
	if err == nil && id.Checked && id.Name != name {
		err = id.Foreign(dir, name)
	}
	return id, err
}

// Foreign returns the error for a data directory that belongs to another node.
func (i Identity) Foreign(dir, name string) error {
	return fmt.Errorf("data directory %s belongs to node %q, not to %q; correct node-id or data-dir", dir, i.Name, name)
}

// ReadIdentity reads the node's name and random id from the data directory. It returns fs.ErrNotExist if no node has
// used the directory.
func ReadIdentity(dir string) (Identity, error) {
	path := filepath.Join(dir, IdentityFile)
	text, checked, err := store.ReadChecked(path)
	if errors.Is(err, fs.ErrNotExist) {
		if Exists(filepath.Join(dir, currentFile)) || Exists(filepath.Join(dir, RaftDir)) {
			// Do not create a new id: with it, the node would wait forever to become a member again.
			return Identity{}, &store.CorruptError{Path: path, Detail: "it is missing, though the directory has a state"}
		}
	}
	if err != nil {
		return Identity{}, fmt.Errorf("read identity: %w", err)
	}
	id := Identity{Checked: checked}
	err = json.Unmarshal(text, &id)
	if random, notHex := hex.DecodeString(id.Random); err != nil || id.Name == "" || notHex != nil || len(random) != randomBytes {
		return Identity{}, &store.CorruptError{Path: path, Detail: "it names no node"}
	}
	return id, nil
}

// Write stores the identity in a data directory.
func (i Identity) Write(seam fault.Seam, dir string) error {
	text, err := json.Marshal(i)
	if err != nil {
		return fmt.Errorf("encode identity: %w", err)
	}
	return store.WriteChecked(seam, filepath.Join(dir, IdentityFile), text)
}

// Confirm looks for damage in an identity file that has no checksum. It compares the file's id with the server ids in
// the state.
//
// An unknown id is not an error, because the node may still be joining. But an id that differs from a known id in only
// a few bytes is damaged, because two random ids are never that similar.
func (i Identity) Confirm(dir string, servers []raft.ServerID) (known bool, err error) {
	if i.Checked || slices.Contains(servers, i.ServerID()) {
		return true, nil
	}
	for _, s := range servers {
		if areSimilarIDs(string(s), string(i.ServerID())) {
			return false, &store.CorruptError{Path: filepath.Join(dir, IdentityFile),
				Detail: fmt.Sprintf("it says that this is %s, the state knows %s", i.ServerID(), s)}
		}
	}
	return false, nil
}

// areSimilarIDs reports whether two server ids have the same length and differ in at most two bytes.
func areSimilarIDs(a, b string) bool {
	if len(a) != len(b) {
		return false
	}
	differing := 0
	for i := range len(a) {
		if a[i] != b[i] {
			differing++
		}
	}
	return differing <= 2
}
