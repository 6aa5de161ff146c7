package importer

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/edri-io/edri/client"
)

// tableName is the default producer name of a table without a column of ids. It is the only record
// of the file in the cluster, so it has the hashes by which a later version of the file is recognised.
type tableName struct {
	header, all, unordered, first, last, path string
	rows                                      uint64
}

const (
	tablePrefix = "import-csv-"
	tableFormat = tablePrefix + "%8s-%24s-%8s%8s%8s%8s-%d"
	noPath      = "00000000" // of a pipe
)

func (n tableName) String() string {
	return fmt.Sprintf(tableFormat, n.header, n.all, n.unordered, n.first, n.last, n.path, n.rows)
}

func parseTableName(name string) (n tableName, ok bool) {
	_, err := fmt.Sscanf(name, tableFormat, &n.header, &n.all, &n.unordered, &n.first, &n.last, &n.path, &n.rows)
	return n, err == nil && n.String() == name
}

func (im *Import) tableName() tableName {
	d := &im.table.Digests
	short := func(digest [sha256.Size]byte) string { return fmt.Sprintf("%.4x", digest) }
	n := tableName{
		header: short(d.Header), all: fmt.Sprintf("%.12x", d.All), unordered: fmt.Sprintf("%08x", d.Unordered),
		first: short(d.First), last: short(d.Last), path: noPath, rows: im.table.Count,
	}
	if path, err := filepath.Abs(im.in.path); err == nil && im.in.file != nil {
		n.path = short(sha256.Sum256([]byte(path)))
	}
	return n
}

// numbersRows reports whether the import makes ids from its producer name and the rows' numbers.
func (im *Import) numbersRows() bool { return im.table != nil && im.cfg.Table.IDColumn == "" }

// idPrefix uses only the cells of a default name, so equal files get equal ids even after the name is deleted.
func idPrefix(producer string) string {
	if n, ok := parseTableName(producer); ok {
		return n.all + "-"
	}
	return fmt.Sprintf("%.12x-", sha256.Sum256([]byte(producer)))
}

// earlierTable is an earlier import of a table with the same header.
type earlierTable struct {
	tableName
	done mark
	// begins: this file begins with the imported rows. covers: this file has no other good rows.
	begins, covers bool
}

// adoptName returns the name of an earlier import of this file, or else the file's own name.
// It fails if this file may be a version of an imported file, and may as well be another file.
func (im *Import) adoptName(ctx context.Context, c *client.Client) (string, error) {
	own := im.tableName()
	samePath := func(n tableName) bool { return n.path == own.path && n.path != noPath }
	var related []*earlierTable
	reused := false
	for p, err := range c.Producers(ctx, tablePrefix+own.header, client.Linearizable) {
		n, ok := parseTableName(p.Name)
		switch {
		case err != nil:
			return "", err
		case ok && n.all == own.all:
			return p.Name, nil
		case !ok:
		case n.first == own.first, samePath(n):
			related = append(related, &earlierTable{tableName: n, done: markOf(p.Last)})
			reused = reused || samePath(n)
		}
	}
	if err := im.compare(related); err != nil {
		return "", err
	}
	var longest, changed *earlierTable
	for _, e := range related {
		switch {
		case e.begins && (longest == nil || e.done.line > longest.done.line):
			longest = e
		case samePath(e.tableName) && e.done.line > 0 && (e.first == own.first || e.last == own.last || e.unordered == own.unordered):
			changed = e
		}
	}
	const ifNew = "If all of its rows are new events, give --producer with a new name"
	switch {
	case longest != nil && (longest.covers || samePath(longest.tableName)):
		return longest.String(), nil
	case longest != nil:
		return "", fmt.Errorf("the input begins with all rows of an earlier import. %s. To add only the further rows, give --producer %s", ifNew, longest)
	case changed != nil:
		return "", fmt.Errorf("the file has changed since it was imported, and its rows have no ids. %s. If you only corrected cells, give --producer %s", ifNew, changed)
	case reused:
		im.cfg.Note("warning: a file with other rows was imported from this path before; all rows of this file are stored as new events")
	}
	return own.String(), nil
}

// compare reads the file, and sets begins and covers.
func (im *Import) compare(related []*earlierTable) error {
	if len(related) == 0 {
		return nil
	}
	endingAt := map[uint64][]*earlierTable{}
	for _, e := range related {
		endingAt[e.done.line] = append(endingAt[e.done.line], e)
	}
	rows, err := im.table.Rows("")
	if err != nil {
		return err
	}
	var sum uint32
	var lastGood uint64
	for number := uint64(1); ; number++ {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if row.Err == nil {
			lastGood = number
		}
		sum = addToSum(sum, row.Key)
		for _, e := range endingAt[number] {
			e.begins = e.done.sum == sum&(1<<sumBits-1)
		}
	}
	for _, e := range related {
		e.covers = e.done.line == lastGood
	}
	return nil
}

// checkRowsStay refuses to restart a table whose rows may have moved, since a moved row gets another id.
func (im *Import) checkRowsStay(imported uint64) error {
	n, _ := parseTableName(im.producer)
	if !im.numbersRows() || im.table.Count == max(n.rows, imported) {
		return nil
	}
	return fmt.Errorf("%w, and without ids, moved rows look like new rows: import only the new rows, from a file of their own", errChanged)
}

// isFirstVersion reports whether the producer name was made from these very rows.
func (im *Import) isFirstVersion() bool {
	return im.numbersRows() && strings.HasPrefix(idPrefix(im.producer), im.tableName().all)
}
