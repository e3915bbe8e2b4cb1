name: json2csv
version: 1.0.0
description: A JSON array or JSON Lines to CSV in which no cell is a formula
input: [application/json, application/x-ndjson]
output: text/csv
parameters:
  - name: delimiter
    type: string
    plain: true
    default: comma
    description: The character between fields, or comma, tab, semicolon, pipe or space
  - name: header
    type: boolean
    default: true
    description: Whether a first row names the columns
  - name: flatten
    type: boolean
    default: true
    description: Whether a nested object becomes columns like address.city, or stays JSON
  - name: bom
    type: boolean
    default: false
    description: Whether a byte order mark comes first, by which Excel knows UTF-8
  - name: encoding
    type: string
    plain: true
    description: "The input's encoding, as windows-1250 or shift_jis; without, it is sniffed"
limits: { memory: 1GiB, time: 60s, output: 4GiB }
capabilities: []
