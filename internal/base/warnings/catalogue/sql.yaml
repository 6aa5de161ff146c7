title: SQL
warnings:
  - code: sql-unknown-name
    in: [cli]
    meaning: No row can match a path, bucket, workflow, status, parent or column that the statement names.
    remedy: Check the spelling.
