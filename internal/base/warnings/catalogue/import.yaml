title: Import and export
warnings:
  - code: csv-column-type
    in: [cli]
    meaning: A column may get another type than you mean.
    remedy: Check the types with `--dry-run`, and correct them with `--string` or `--null`.

  - code: csv-layout
    in: [cli]
    meaning: The import may have misread the file's header, separator or last row.
    remedy: Check the rows with `--dry-run`. Then give `--header-line`, or correct the file.

  - code: csv-encoding
    in: [cli]
    meaning: The file is not UTF-8, so the import has guessed its encoding.
    remedy: Give `--encoding`.

  - code: json-column-type
    in: [cli]
    meaning: A field of the JSON records has values of different types, such as numbers and strings, or `--string` names no field.
    remedy: Give `--string` for the field, or `--null` for a word that means no value.

  - code: import-changes-type
    in: [cli]
    meaning: A column has another type or spelling than in the stored events of the same type.
    remedy: If the stored values are strings, give `--string`. Otherwise give `--null`, or import all files again under another `--type`.

  - code: import-repeats-rows
    in: [cli]
    meaning: The file may have rows that were imported before, and all its rows become new events.
    remedy: Import each version of the file with the same header, source and `--id-column`.

  - code: import-adds-times
    in: [cli]
    meaning: Exported events without a time get one, which changes the effect ids of their deliveries.
    remedy: Give `--keep-times` if handlers have already worked on these events.

  - code: export-matches-nothing
    in: [cli]
    meaning: No event has matched the export's filter.
    remedy: If the filter is wrong, correct it and export to an empty destination.

  - code: export-lacks-files
    in: [cli]
    meaning: Files of the export have been deleted from the destination.
    remedy: To get their events again, export to an empty destination.

  - code: export-page-index
    in: [cli]
    meaning: Files in the destination have a wrong page index, so some readers miss rows.
    remedy: Run `edri events export DEST --repair`.
