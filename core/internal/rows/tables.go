package rows

import "github.com/edri-io/edri/store"

// The names of the tables that belong to no state machine.
const (
	TableMeta         = "meta"
	TableStreams      = "streams"
	TableSessions     = "sessions"
	TableProducers    = "producers"
	TableFingerprints = "fingerprints"
	TableMembers      = "members"
	TableSettings     = "settings"
	TableChanges      = "changes"
	TablePurges       = "purges"
	TablePins         = "pins"
)

// CoreTables lists these tables. Their order decides their numbers, which the state's hash includes.
var CoreTables = []string{
	TableMeta, TableStreams, TableSessions, TableProducers,
	TableFingerprints, TableMembers, TableSettings, TableChanges,
	TablePurges, TablePins,
}

// Tables has the numbers of all tables.
type Tables struct {
	Meta, Streams, Sessions, Producers, Fingerprints, Members, Settings, Changes store.Table
	Purges, Pins                                                                 store.Table

	Machines map[string]store.Table
}

// TablesOf looks up the tables of core, and those of the named state machines.
func TablesOf(db *store.DB, machines []string) Tables {
	t := Tables{
		Meta: db.Table(TableMeta), Streams: db.Table(TableStreams),
		Sessions: db.Table(TableSessions), Producers: db.Table(TableProducers),
		Fingerprints: db.Table(TableFingerprints), Members: db.Table(TableMembers),
		Settings: db.Table(TableSettings), Changes: db.Table(TableChanges),
		Purges: db.Table(TablePurges), Pins: db.Table(TablePins),
		Machines: map[string]store.Table{},
	}
	for _, name := range machines {
		t.Machines[name] = db.Table(name)
	}
	return t
}

// Of returns the table of a state machine. It panics for an unknown machine, because rows in the wrong table
// would look like corruption.
func (t *Tables) Of(machine string) store.Table {
	table, ok := t.Machines[machine]
	if !ok {
		panic("core: there is no state machine " + machine)
	}
	return table
}
