title: SQL
warnings:
  - code: sql-hidden-alias
    in: [cli]
    meaning: In `group by` or `having`, a name means the table's column and not your alias.
    remedy: Give the alias another name.

  - code: sql-null-value
    in: [cli]
    meaning: A column or bound is null where the statement seems to expect a value.
    remedy: Use `coalesce`, or the column that the message names.

  - code: sql-slow-join
    in: [cli]
    meaning: The statement reads a table from the cluster again for each row.
    remedy: Read the table once, in a materialized `with` clause.

  - code: sql-dropped-fraction
    in: [cli]
    meaning: A division, remainder or cast drops a fraction.
    remedy: Use the expression that the message shows.

  - code: sql-rounded-number
    in: [cli]
    meaning: A number has lost digits.
    remedy: Use the decimal functions, or keep the number as text.

  - code: sql-json-text
    in: [cli]
    meaning: The statement uses JSON text as if it were the value inside.
    remedy: Extract the value with `->>`, or use a JSON function.

  - code: sql-mixed-types
    in: [cli]
    meaning: The statement uses a text as a number or a condition, so SQLite may give an unexpected result.
    remedy: Cast the value, or leave it out with `nullif`.

  - code: sql-time-form
    in: [cli]
    meaning: A time has another form or unit than its use needs.
    remedy: Convert it with the function that the message names.

  - code: sql-time-zone
    in: [cli]
    meaning: The statement uses the days or hours of UTC where you may mean those of another time zone.
    remedy: Give `--zone`, even if the zone is UTC. In the argument of `events` or `runs`, write each time with its offset.

  - code: sql-unknown-name
    in: [cli]
    meaning: No row can match a path, bucket, workflow, status or parent that the statement names.
    remedy: Check the spelling.

  - code: sql-other-meaning
    in: [cli]
    meaning: A function or operator has another meaning in SQLite than you may expect.
    remedy: Use the expression that the message shows.

  - code: sql-stale-index
    in: [cli]
    meaning: An index in the database file may have values that another `round` function computed.
    remedy: Drop the index, and create it again.
