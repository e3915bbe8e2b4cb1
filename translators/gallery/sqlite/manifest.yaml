name: sqlite
version: 1.0.0
description: An SQLite database as a folder with a CSV file for each table and view
tree: true
companions: [-wal, -journal]
input: [application/vnd.sqlite3]
parameters:
  - name: guard
    type: boolean
    default: false
    description: Whether a text that a spreadsheet would run as a formula gets an apostrophe before it
limits: { memory: 1GiB, time: 10min, output: 64GiB }
capabilities: []
