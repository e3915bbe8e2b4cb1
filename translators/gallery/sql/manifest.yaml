name: sql
version: 1.0.0
description: A query in the SQL of SQLite over CSV or JSON, which is the table input
input: [text/csv, application/json, application/x-ndjson]
output: text/csv
parameters:
  - name: query
    type: string
    plain: true
    default: select * from input
    description: One statement, or several with semicolons between them
  - name: to
    type: string
    default: csv
    values: [csv, json]
    description: The output's format
  - name: guard
    type: boolean
    default: true
    description: Whether a text that a spreadsheet would run as a formula gets an apostrophe before it
  - name: from
    type: string
    values: [csv, json]
    description: The input's format; without, it is sniffed
  - name: encoding
    type: string
    plain: true
    description: "The input's encoding, as windows-1250 or shift_jis; without, it is sniffed"
  - { name: delimiter, plain: true, description: As for csv2json }
  - { name: header, type: boolean, default: true, description: As for csv2json }
  - { name: types, type: boolean, default: true, description: As for csv2json }
  - { name: skip, type: integer, description: As for csv2json }
  - { name: decimal, values: [point, comma], description: As for csv2json }
  - { name: quotes, type: boolean, description: As for csv2json }
  - { name: tidy, type: boolean, default: true, description: As for csv2json }
  - { name: repeats, type: boolean, default: false, description: As for csv2json }
  - { name: unguard, type: boolean, description: As for csv2json }
  - { name: fill, type: boolean, default: false, description: As for csv2json }
  - name: dates
    values: [dmy, mdy, ymd]
    description: The order of day, month and year in a date such as 01/02/25; without, its column must show it
  - name: filename
    type: boolean
    description: Whether the table input gets the column filename, with the file that each row came from
names: filename
using: true
limits: { memory: 2GiB, time: 120s, output: 4GiB }
capabilities: []
