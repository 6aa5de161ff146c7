package config

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/pki"
)

// The functions here read and write the values of settings. Each parse function reads
// the output of its format function; an error names the valid values.

func parseBool(s string) (bool, error) {
	switch s {
	case "true", "True", "TRUE": // the spellings of YAML
		return true, nil
	case "false", "False", "FALSE":
		return false, nil
	}
	return false, fmt.Errorf("%q is neither true nor false", s)
}

// parsePath reads a path, of which ~/ is the home directory: no shell replaces it in a file,
// in --data-dir=~/edri or in a unit's environment. A folder that is called ~ and has the path
// is meant, since a node may have made it so.
func parsePath(s string) (string, error) {
	inHome, ok := strings.CutPrefix(s, "~/")
	if !ok {
		return s, nil
	}
	if _, err := os.Lstat(s); err == nil {
		return s, nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("%q: write the whole path, since the home directory is not known: %w", s, err)
	}
	return filepath.Join(home, inHome), nil
}

func parseWord(s string, words ...string) (string, error) {
	if slices.Contains(words, s) {
		return s, nil
	}
	return "", fmt.Errorf("%q must be one of %s", s, strings.Join(words, ", "))
}

func parseLevel(s string) (slog.Level, error) {
	for _, l := range levels {
		if s == formatLevel(l) {
			return l, nil
		}
	}
	return 0, fmt.Errorf("%q must be one of debug, info, warn, error", s)
}

func formatLevel(l slog.Level) string { return strings.ToLower(l.String()) }

func parseCount(s string, lo, hi int64) (int64, error) {
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not a number in decimal digits", s)
	}
	if n < lo || n > hi {
		return 0, fmt.Errorf("%d must be from %d to %d", n, lo, hi)
	}
	return n, nil
}

// parseReserve reads the size of the disk reserve; 0 is "auto".
func parseReserve(s string) (int64, error) {
	if s == "auto" {
		return 0, nil
	}
	n, err := parseBytes(s, mib, 1024*gib)
	if err != nil {
		return 0, fmt.Errorf("%w; auto is also allowed", err)
	}
	return n, nil
}

func formatReserve(n int64) string {
	if n == 0 {
		return "auto"
	}
	return formatBytes(n)
}

func parseLease(s string) (time.Duration, error) {
	if s == "auto" {
		return 0, nil
	}
	d, err := parseDuration(s, 50*time.Millisecond, time.Minute)
	if err != nil {
		return 0, fmt.Errorf("%w; auto is also allowed", err)
	}
	return d, nil
}

func formatLease(d time.Duration) string {
	if d == 0 {
		return "auto"
	}
	return event.FormatDuration(d)
}

func parseAge(s string) (time.Duration, error) {
	if s == "off" {
		return 0, nil
	}
	d, err := parseDuration(s, time.Second, 3650*24*time.Hour)
	if err != nil {
		return 0, fmt.Errorf("%w; off is also allowed", err)
	}
	return d, nil
}

func formatAge(d time.Duration) string {
	if d == 0 {
		return "off"
	}
	return event.FormatDays(d)
}

// parseBytes reads a number of bytes, with a unit or without.
func parseBytes(s string, lo, hi int64) (int64, error) {
	n, err := event.ParseSize(s)
	if err != nil {
		return 0, fmt.Errorf("%q is not a size such as 4096, 64KiB, 256MiB or 1GiB", s)
	}
	if n < lo || n > hi {
		return 0, fmt.Errorf("%s must be from %s to %s", s, formatBytes(lo), formatBytes(hi))
	}
	return n, nil
}

// formatBytes writes sizes up to GiB, which every version of edri-server reads.
func formatBytes(n int64) string {
	switch {
	case n == 0 || n%(1<<10) != 0:
		return strconv.FormatInt(n, 10)
	case n%gib == 0:
		return strconv.FormatInt(n/gib, 10) + "GiB"
	}
	return event.FormatSize(n)
}

func parseDuration(s string, lo, hi time.Duration) (time.Duration, error) {
	d, err := event.ParseDuration(s)
	if err != nil {
		return 0, fmt.Errorf("%q is not a duration such as 250ms, 1h30m or 1d", s)
	}
	if d < lo || d > hi {
		return 0, fmt.Errorf("%s must be from %s to %s", s, event.FormatDays(lo), event.FormatDays(hi))
	}
	return d, nil
}

// parsePeers reads ID=HOST:PORT,... and returns the peers sorted by id.
func parsePeers(s string) ([]Peer, error) {
	var peers []Peer
	for item := range strings.SplitSeq(s, ",") {
		id, address, ok := strings.Cut(strings.TrimSpace(item), "=")
		if !ok {
			return nil, fmt.Errorf("%q is not ID=HOST:PORT", item)
		}
		if err := checkNodeID(id); err != nil {
			return nil, err
		}
		if err := CheckDialAddress(address); err != nil {
			return nil, fmt.Errorf("node %s: %w", id, err)
		}
		for _, p := range peers {
			if p.ID == id {
				return nil, fmt.Errorf("node %s appears twice", id)
			}
			if p.Address == address {
				return nil, fmt.Errorf("nodes %s and %s have the same address %s", p.ID, id, address)
			}
		}
		peers = append(peers, Peer{ID: id, Address: address})
	}
	slices.SortFunc(peers, func(a, b Peer) int { return strings.Compare(a.ID, b.ID) })
	return peers, nil
}

// parseHostnames reads names of hosts, without ports, or a star.
func parseHostnames(s string) ([]string, error) {
	var names []string
	for name := range strings.SplitSeq(s, ",") {
		name = strings.TrimSpace(name)
		if name == "" || strings.ContainsAny(name, " :/=@[]") || strings.Contains(name, "*") && name != "*" {
			return nil, fmt.Errorf("%q must be a host name such as edri.example.org, or *", name)
		}
		names = append(names, name)
	}
	return names, nil
}

// parseJoin reads the URLs, or HOST:PORT, of APIs. An address without a scheme is called by https if this
// node has certificates.
func parseJoin(s string) ([]string, error) {
	var urls []string
	for item := range strings.SplitSeq(s, ",") {
		item = strings.TrimSpace(item)
		if err := checkAPIAddress(item); err != nil {
			return nil, err
		}
		urls = append(urls, item)
	}
	return urls, nil
}

func formatPeers(peers []Peer) string {
	items := make([]string, len(peers))
	for i, p := range peers {
		items[i] = p.ID + "=" + p.Address
	}
	return strings.Join(items, ",")
}

// checkNodeID says why a node cannot have the id. Certificates name it.
func checkNodeID(id string) error {
	if err := pki.CheckName(id); err != nil {
		return fmt.Errorf("node id: %w", err)
	}
	return nil
}

// ParseRate reads a number of bytes a second, such as 64MiB; 0 is no limit.
func ParseRate(s string) (int64, error) { return parseBytes(s, 0, 1<<40) }
