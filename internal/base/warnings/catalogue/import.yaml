title: Import and export
warnings:
  - code: json-column-type
    in: [cli]
    meaning: A field of the JSON records has values of different types, such as numbers and strings, or `--string` names no field.
    remedy: Give `--string` for the field, or `--null` for a word that means no value.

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
