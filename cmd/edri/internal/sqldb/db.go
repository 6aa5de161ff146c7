package sqldb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/readrights"
	"github.com/edri-io/edri/internal/origin"
)

// maxMemoryBytes bounds SQLite's memory. Large sorts and tables go to temporary files long before.
const maxMemoryBytes = 1 << 30

// Config has the settings of a DB.
type Config struct {
	// Path is the file that keeps the caller's own tables. Empty: they end with Close.
	Path string
	// AllowGaps turns the error for deleted events into a warning.
	AllowGaps bool
	// Zone is the time zone of days and hours. Nil: UTC, but a statement fails if a value's own offset puts it on another day.
	// A file has its times in UTC, so any other zone needs an empty Path.
	Zone *time.Location
	// Unchecked gives the result of SQLite also if a statement misreads values.
	Unchecked bool
	// FailOnWarning ends a Run with warnings.ErrWarned after the first statement that gives Warn a warning.
	FailOnWarning bool
	// Timeout bounds the waits for the cluster's first answer and for the file's lock. Default: a minute.
	Timeout time.Duration
	// Warn gets warnings and advice, during Run. It may be nil.
	Warn func(string)
	// Silence lists the codes of the warnings that Warn does not get, separated by commas.
	Silence string
}

// DB is a SQLite database with the tables of a cluster. Only Rows is safe for concurrent use.
type DB struct {
	cfg    Config
	client *client.Client
	conn   *sqlite3.Conn
	arrow  *sqlite3.Stmt // SQLite's own -> operator
	rows   atomic.Int64

	scans     scans
	documents documents

	zone     zone
	calendar *calendar // nil in UTC

	// columns has an empty source for each column of the cluster's tables, by table.
	columns map[string][]source

	current *statement
	warned  bool // in this Run

	// These fields are fixed at the start of each Run.
	lineage  origin.Lineage
	epoch    event.Epoch
	last     event.Position
	identity client.Identity
}

// Open opens a database. It does not call the cluster yet.
func Open(ctx context.Context, c *client.Client, cfg Config) (*DB, error) {
	cfg.Timeout = cmp.Or(cfg.Timeout, time.Minute)
	uri, err := createFile(cfg.Path)
	if err != nil {
		return nil, err
	}
	conn, err := sqlite3.OpenContext(sqlite3.WithMaxMemory(ctx, maxMemoryBytes), uri)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", cfg.Path, err)
	}
	db := &DB{cfg: cfg, client: c, conn: conn, zone: zone{cmp.Or(cfg.Zone, time.UTC)}, columns: map[string][]source{}}
	err = errors.Join(
		conn.BusyTimeout(cfg.Timeout),
		conn.CreateCollation(timeCollation, db.compareTimes),
		conn.CreateCollation(timeOrTextCollation, func(a, b []byte) int { return db.zone.compareTimesOrTexts(string(a), string(b)) }),
		db.registerFunctions(),
		db.registerExtract(),
		db.registerSum(),
		db.registerCalendar(ctx),
		db.registerHints(),
		eventsTable(&db.scans, &db.documents).register(db),
		keysTable().register(db),
		runsTable().register(db),
		stepsTable().register(db),
	)
	if err != nil {
		return nil, errors.Join(db.fileError(err), db.Close())
	}
	return db, nil
}

// Close closes the database, and leaves the client open.
func (db *DB) Close() error {
	return errors.Join(db.arrow.Close(), db.conn.Close(), db.calendar.close())
}

func (db *DB) newReporter() warnings.Reporter {
	write := func(warning string) {
		db.warned = true
		if db.cfg.Warn != nil {
			db.cfg.Warn(warning)
		}
	}
	return warnings.Reporter{Logger: warnings.Lines(write), Silence: db.cfg.Silence}
}

// Rows returns how many rows the current or last Run has read from the cluster.
func (db *DB) Rows() int64 { return db.rows.Load() }

// Run executes the statements of a script as one transaction, and writes their results to out.
// A wrong statement gives a *Mistake. After any error the file is unchanged, and the output may be incomplete.
func (db *DB) Run(ctx context.Context, script string, out Output) (err error) {
	defer func() {
		db.conn.SetInterrupt(context.WithoutCancel(ctx))
		if !db.conn.GetAutocommit() {
			err = errors.Join(err, db.conn.Exec("rollback"))
		}
	}()
	db.rows.Store(0)
	db.warned = false
	db.conn.SetInterrupt(ctx)
	statements, _ := split(script)
	if len(statements) == 0 {
		return mistakeAt(script, 0, "there is no statement", "try: select * from events limit 10")
	}
	reads := slices.ContainsFunc(statements, func(words tokens) bool { return !words[0].is("drop") })
	if err := db.repairIndexes(db.cfg.Unchecked || !reads); err != nil {
		return db.fileError(err)
	}
	writes := slices.ContainsFunc(statements, tokens.writes)
	if err := db.begin(ctx, writes); err != nil {
		return db.fileError(err)
	}
	for _, words := range statements {
		if err := db.execute(ctx, script, words, out); err != nil {
			return err
		}
		if db.warned && db.cfg.FailOnWarning {
			return warnings.ErrWarned
		}
	}
	if writes {
		if err := db.saveSource(); err != nil {
			return db.fileError(err)
		}
	}
	return db.fileError(db.conn.Exec("commit"))
}

// begin locks the file before it fixes :last. So the :last of a file's writers never goes back.
func (db *DB) begin(ctx context.Context, writes bool) error {
	begin := "begin"
	if writes {
		begin = "begin immediate"
	}
	if err := db.conn.Exec(begin); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, db.cfg.Timeout)
	defer cancel()
	if err := db.fixLast(ctx); err != nil {
		return err
	}
	identity, err := db.client.Identity(ctx)
	if err != nil {
		return err
	}
	db.identity = identity
	return db.checkSource(writes)
}

// fixLast reads an empty stream to the end of the history. The read's progress tells the last position,
// even if the last event is deleted, or hidden from the caller.
func (db *DB) fixLast(ctx context.Context) (err error) {
	db.epoch, err = db.client.Epoch(ctx)
	if err != nil {
		return err
	}
	status, err := db.client.Status(ctx)
	if err != nil {
		return err
	}
	db.lineage = status.Lineage
	db.last = 0
	r := db.client.OpenRead(ctx, client.Query{Stream: readrights.EmptyStream, Epoch: db.epoch, Consistency: client.Linearizable})
	defer r.Close()
	r.OnProgress(func(p event.Position) { db.last = p })
	for r.Next() {
	}
	return r.Err()
}

// selectValue returns the first value of a prepared query.
func selectValue(stmt *sqlite3.Stmt, args ...any) (any, error) {
	defer stmt.Reset()
	for i, arg := range args {
		if err := bind(stmt, i+1, arg); err != nil {
			return nil, err
		}
	}
	row := make([]any, 1)
	if !stmt.Step() {
		return nil, stmt.Err()
	}
	err := stmt.Columns(row...)
	if blob, ok := row[0].([]byte); ok {
		return slices.Clone(blob), err // SQLite owns the bytes
	}
	return row[0], err
}

// bind takes a result of zone.sqlValue.
func bind(stmt *sqlite3.Stmt, parameter int, value any) error {
	switch v := value.(type) {
	case int64:
		return stmt.BindInt64(parameter, v)
	case float64:
		return stmt.BindFloat(parameter, v)
	case bool:
		return stmt.BindBool(parameter, v)
	case string:
		return stmt.BindText(parameter, v)
	case rawText:
		if v != nil {
			return stmt.BindText(parameter, borrow(v))
		}
	case []byte:
		if v != nil {
			return stmt.BindBlob(parameter, v)
		}
	case error:
		return v
	}
	return stmt.BindNull(parameter)
}

// query runs one of the package's own statements, and returns its rows as texts.
func (db *DB) query(sql string, args ...any) (rows [][]string, err error) {
	stmt, _, err := db.conn.Prepare(sql)
	if err != nil {
		return nil, err
	}
	defer stmt.Close()
	for i, arg := range args {
		if err := stmt.BindText(i+1, fmt.Sprint(arg)); err != nil {
			return nil, err
		}
	}
	for stmt.Step() {
		row := make([]string, stmt.ColumnCount())
		for i := range row {
			row[i] = stmt.ColumnText(i)
		}
		rows = append(rows, row)
	}
	return rows, stmt.Err()
}
