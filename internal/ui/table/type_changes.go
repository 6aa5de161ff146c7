package table

import "fmt"

// typeSince is the type that a column would have if the file ended with a row.
type typeSince struct {
	row  uint64
	name string
}

func (c *column) recordType(row uint64) {
	name := c.apparentType()
	if len(c.types) == 0 || c.types[len(c.types)-1].name != name {
		c.types = append(c.types, typeSince{row, name})
	}
}

// TypeChanges returns a warning for each column that had another type when the file had only the given number of rows.
func (t *Table) TypeChanges(rows uint64) (warnings []string) {
	for _, c := range t.columns {
		before := c.Type
		for _, since := range c.types {
			if since.row <= rows {
				before = since.name
			}
		}
		if before != c.Type {
			warnings = append(warnings, fmt.Sprintf("the rows after row %d change the type of column %q from %s to %s, so equal cells may be stored as different values; "+
				"to store all rows again with one type, give another --type or --source", rows, c.Name, before, c.Type))
		}
	}
	return warnings
}
