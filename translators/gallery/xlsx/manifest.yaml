name: xlsx
version: 1.0.0
description: A workbook as a folder with a CSV file for each sheet
tree: true
input: [application/vnd.openxmlformats-officedocument.spreadsheetml.sheet]
parameters:
  - name: formulas
    type: boolean
    default: false
    description: Whether a cell shows its formula instead of the stored result
  - name: fill
    type: boolean
    default: false
    description: Whether all of a merged area's cells show its value, or only the first
  - name: guard
    type: boolean
    default: false
    description: Whether a text that a spreadsheet would run as a formula gets an apostrophe before it
  - name: stored
    type: boolean
    default: false
    description: Whether a formula that no program has computed shows its stored value, instead of an error
limits: { memory: 2GiB, time: 5min, output: 4GiB }
capabilities: []
