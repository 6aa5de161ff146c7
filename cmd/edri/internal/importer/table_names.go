package importer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/warnings"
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

// ifNew is the remedy for a file that only looks like an imported file.
const ifNew = "If all of its rows are new events, give --producer with a new name"

const allNew = "all rows of this file are stored as new events"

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
	var related []*earlierTable
	var others []tableName
	for p, err := range c.Producers(ctx, own.prefix, client.Linearizable) {
		n, ok := parseTableName(p.Name)
		switch {
		case err != nil:
			return "", err
		case !ok:
		case n.header != own.header || n.hasIDs != own.hasIDs:
			if p.Last > 0 {
				others = append(others, n)
			}
		case n.all == own.all:
			return p.Name, nil
		case p.Last > 0 && (n.resembles(own) || n.hasPathOf(own)):
			related = append(related, &earlierTable{tableName: n, done: markOf(p.Last)})
		}
	}
	if len(related) == 0 {
		return own.String(), im.checkOthers(own, others)
	}
	if err := im.compare(ctx, related); err != nil {
		return "", err
	}
	var longest *earlierTable
	for _, e := range related {
		if e.begins && (longest == nil || e.done.line > longest.done.line) {
			longest = e
		}
	}
	switch {
	case longest == nil && own.hasIDs:
		return own.String(), nil // the ids show which rows are duplicates
	case longest == nil:
		return own.String(), im.checkNew(own, related)
	case longest.covers:
	case longest.hasPathOf(own), own.hasIDs:
		im.cfg.Note("the file has grown since it was imported: continuing after row %d", longest.done.line)
	default:
		return "", fmt.Errorf("the input begins with all rows of an earlier import. %s. To add only the further rows, give --producer %s", ifNew, longest)
	}
	return longest.String(), nil
}

// checkOthers compares a file with the imports that had another header, source or kind of ids.
// Their rows have other ids than the same rows of this file, so they are not found as duplicates.
func (im *Import) checkOthers(own tableName, others []tableName) error {
	mayRepeat := false
	for _, n := range others {
		sameHeader := n.header == own.header
		switch {
		case n.hasIDs && own.hasIDs:
		case n.all == own.all, sameHeader && n.hasPathOf(own) && n.resembles(own):
			how := "without"
			if n.hasIDs {
				how = "with"
			}
			return fmt.Errorf("the file was imported %s --id-column before, so its rows would be stored twice: import it %s that flag again. %s", how, how, ifNew)
		case n.hasPathOf(own), sameHeader && n.resembles(own):
			mayRepeat = true
		}
	}
	if mayRepeat {
		im.cfg.newReporter().Warn(warnings.ImportRepeatsRows, "this path or a similar file was imported before with another header row, source or --id-column; "+allNew)
	}
	return nil
}

// checkNew judges a file that continues no earlier import. It fails if the file is probably a
// version of an imported file, and warns if the file may be a version.
func (im *Import) checkNew(own tableName, related []*earlierTable) error {
	for _, e := range related {
		// A name has the hashes of a file's first version only. Later versions show in the number of rows.
		longer := own.rows > e.rows
		switch {
		case longer && own.rows < e.done.line && own.first == e.first:
			return fmt.Errorf("the input looks like an older version of a file of which %d rows are imported, so nothing was stored. %s", e.done.line, ifNew)
		case e.hasPathOf(own) && (e.resembles(own) || longer && own.rows == e.done.line):
			return fmt.Errorf("the file has changed since it was imported, and its rows have no ids. %s. "+
				"If only some rows are new, import them from a file of their own. If you only corrected cells, give --producer %s", ifNew, e)
		}
	}
	switch {
	case slices.ContainsFunc(related, func(e *earlierTable) bool { return e.resembles(own) }):
		im.cfg.newReporter().Warn(warnings.ImportRepeatsRows, "the file resembles an imported file and shares rows with it; without --id-column, "+allNew)
	case len(related) > 0:
		im.cfg.newReporter().Warn(warnings.ImportRepeatsRows, "a file with other rows was imported from this path before; "+allNew)
	}
	return nil
}

// compare reads the file, and sets begins and covers.
func (im *Import) compare(ctx context.Context, related []*earlierTable) error {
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
	return im.table != nil && strings.HasPrefix(idPrefix(im.producer), im.tableName().all)
}
