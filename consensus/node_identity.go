package consensus

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

const (
	identityFile = "node.json"
	randomBytes  = 8
)

// identity names the server that owns a data directory. The server's id has a random part, so a node with an emptied
// disk gets a new id. It must not use its old id, because it has lost its votes and acknowledged entries.
type identity struct {
	Name   string `json:"name"`
	Random string `json:"random"`

	checked bool // the identity file has a valid checksum
}

// ServerID is the node's id in Raft's configuration: NAME.RANDOM.
func (i identity) ServerID() raft.ServerID {
	return raft.ServerID(i.Name + "." + i.Random)
}

// nodeName returns the name in a server id.
func nodeName(id raft.ServerID) string {
	if dot := strings.LastIndexByte(string(id), '.'); dot >= 0 {
		return string(id[:dot])
	}
	return string(id)
}

// HasIdentity reports whether a node was started in a data directory before.
func HasIdentity(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, identityFile))
	return err == nil
}

// loadIdentity reads the node's name and random id from the data directory. In a new directory it creates and stores
// them.
func loadIdentity(seam fault.Seam, dir, name string) (identity, error) {
	id, err := readIdentity(dir)
	if errors.Is(err, fs.ErrNotExist) {
		var random [randomBytes]byte
		_, _ = rand.Read(random[:]) // never fails (crypto/rand)
		id = identity{Name: name, Random: hex.EncodeToString(random[:]), checked: true}
		return id, id.write(seam, dir)
	}
	if err == nil && id.checked && id.Name != name {
		err = id.foreign(dir, name)
	}
	return id, err
}

func (i identity) foreign(dir, name string) error {
	return fmt.Errorf("data directory %s belongs to node %q, not to %q; correct node-id or data-dir", dir, i.Name, name)
}

// readIdentity reads the node's name and random id from the data directory. It returns fs.ErrNotExist if no node has
// used the directory.
func readIdentity(dir string) (identity, error) {
	path := filepath.Join(dir, identityFile)
	text, checked, err := store.ReadChecked(path)
	if errors.Is(err, fs.ErrNotExist) {
		if exists(filepath.Join(dir, currentFile)) || exists(filepath.Join(dir, raftDir)) {
			// Do not create a new id: with it, the node would wait forever to become a member again.
			return identity{}, &store.CorruptError{Path: path, Detail: "it is missing, though the directory has a state"}
		}
	}
	if err != nil {
		return identity{}, fmt.Errorf("read identity: %w", err)
	}
	id := identity{checked: checked}
	err = json.Unmarshal(text, &id)
	if random, notHex := hex.DecodeString(id.Random); err != nil || id.Name == "" || notHex != nil || len(random) != randomBytes {
		return identity{}, &store.CorruptError{Path: path, Detail: "it names no node"}
	}
	return id, nil
}

func (i identity) write(seam fault.Seam, dir string) error {
	text, err := json.Marshal(i)
	if err != nil {
		return fmt.Errorf("encode identity: %w", err)
	}
	return store.WriteChecked(seam, filepath.Join(dir, identityFile), text)
}

// confirm looks for damage in an identity file that has no checksum. It compares the file's id with the server ids in
// the state.
//
// An unknown id is not an error, because the node may still be joining. But an id that differs from a known id in only
// a few bytes is damaged, because two random ids are never that similar.
func (i identity) confirm(dir string, servers []raft.ServerID) (known bool, err error) {
	if i.checked || slices.Contains(servers, i.ServerID()) {
		return true, nil
	}
	for _, s := range servers {
		if areSimilarIDs(string(s), string(i.ServerID())) {
			return false, &store.CorruptError{Path: filepath.Join(dir, identityFile),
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

// confirmIdentity verifies this node's id if the identity file has no checksum. It gets the ids in the state. If
// this node's id is there, confirmIdentity rewrites the file with a checksum.
func (n *Node) confirmIdentity(id identity, servers []raft.ServerID) error {
	if id.checked {
		return nil
	}
	known, err := id.confirm(n.cfg.Dir, servers)
	switch {
	case err != nil:
		return err
	case id.Name != n.cfg.Name:
		return id.foreign(n.cfg.Dir, n.cfg.Name)
	case known:
		return id.write(n.cfg.Seam, n.cfg.Dir)
	}
	return nil
}

// serversIn returns the ids of all servers that the state knows.
func serversIn(v *core.View) ([]raft.ServerID, error) {
	_, configuration, err := v.Configuration()
	if err != nil {
		return nil, err
	}
	var ids []raft.ServerID
	if configuration != nil {
		servers, err := decodeConfiguration(configuration)
		if err != nil {
			return nil, err
		}
		for _, s := range servers {
			ids = append(ids, s.ID)
		}
	}
	members, err := v.Members()
	for _, m := range members {
		ids = append(ids, raft.ServerID(m.ServerID))
	}
	return ids, err
}
