package importer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/edri-io/edri/client"
)

// tableName is the default producer name of a table. It is the only record
// of the file in the cluster, so it has the hashes by which a later version of the file is recognised.
type tableName struct {
	prefix                                    string // tablePrefix or recordsPrefix
	header, all, unordered, first, last, path string
	rows                                      uint64
	hasIDs                                    bool // a column has the ids
}

const (
	tablePrefix   = "import-csv-"
	recordsPrefix = "import-json-"
	tableFormat   = "%8s-%24s-%8s%8s%8s%8s-%d"
	idsSuffix     = "-ids"
	noPath        = "00000000" // of a pipe
)

func (n tableName) String() string {
	name := n.prefix + fmt.Sprintf(tableFormat, n.header, n.all, n.unordered, n.first, n.last, n.path, n.rows)
	if n.hasIDs {
		name += idsSuffix
	}
	return name
}

func (n tableName) hasPathOf(other tableName) bool { return n.path == other.path && n.path != noPath }

// resembles reports whether two files have the same first row, the same last row, or the same rows in any order.
func (n tableName) resembles(other tableName) bool {
	return n.first == other.first || n.last == other.last || n.unordered == other.unordered
}

func parseTableName(name string) (n tableName, ok bool) {
	n.prefix = tablePrefix
	if strings.HasPrefix(name, recordsPrefix) {
		n.prefix = recordsPrefix
	}
	_, err := fmt.Sscanf(name, n.prefix+tableFormat, &n.header, &n.all, &n.unordered, &n.first, &n.last, &n.path, &n.rows)
	n.hasIDs = strings.HasSuffix(name, idsSuffix)
	return n, err == nil && n.String() == name
}

func (im *Import) tableName() tableName {
	d := &im.table.Digests
	short := func(digest [sha256.Size]byte) string { return fmt.Sprintf("%.4x", digest) }
	n := tableName{
		prefix: tablePrefix, header: short(d.Header), all: fmt.Sprintf("%.12x", d.All), unordered: fmt.Sprintf("%08x", d.Unordered),
		first: short(d.First), last: short(d.Last), path: noPath, rows: im.table.Count, hasIDs: !im.numbersRows(),
	}
	if im.table.IsJSON() {
		n.prefix = recordsPrefix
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

// earlierTable is an earlier import of a table.
type earlierTable struct {
	tableName
	done mark
	// begins: this file begins with the imported rows. covers: this file has no other good rows.
	begins, covers bool
	seen           bool // some of its events were read from this file's source
}

// adoptName takes the name of an earlier import of this file, if there is one.
// It fails if this file may be a version of an imported file, and may as well be another file.
func (im *Import) adoptName(ctx context.Context, c *client.Client) error {
	own := im.tableName()
	if im.cfg.Producer != "" {
		return im.checkNew(ctx, c, nil)
	}
	var all, related []*earlierTable
	for p, err := range c.Producers(ctx, own.prefix, client.Linearizable) {
		n, ok := parseTableName(p.Name)
		alike := n.header == own.header && n.hasIDs == own.hasIDs
		switch {
		case err != nil:
			return err
		case ok && alike && n.all == own.all:
			im.producer = p.Name
			return nil
		case ok && p.Last > 0:
			e := &earlierTable{tableName: n, done: markOf(p.Last)}
			all = append(all, e)
			if alike && (n.resembles(own) || n.hasPathOf(own)) {
				related = append(related, e)
			}
		}
	}
	if err := im.compare(ctx, related); err != nil {
		return err
	}
	var longest *earlierTable
	for _, e := range related {
		if e.begins && (longest == nil || e.done.line > longest.done.line) {
			longest = e
		}
	}
	switch {
	case longest == nil:
		return im.checkNew(ctx, c, all)
	case longest.covers:
	case longest.hasPathOf(own), own.hasIDs:
		im.cfg.Note("the file has grown since it was imported: continuing after row %d", longest.done.line)
	case im.cfg.NewRows:
		return nil
	default:
		return fmt.Errorf("the input begins with all rows of an earlier import. %s. To add only the further rows, give --producer %s", ifNew, longest)
	}
	im.producer = longest.String()
	return nil
}

// compare reads the file, and sets begins and covers.
func (im *Import) compare(ctx context.Context, related []*earlierTable) error {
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
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if row.Err == nil && row.JSON != nil {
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
	return im.table != nil && strings.HasPrefix(idPrefix(im.producer), im.tableName().all)
}
