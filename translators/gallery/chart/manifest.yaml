name: chart
version: 1.0.0
description: CSV or JSON as a line, bar or scatter chart in SVG
input: [text/csv, application/json, application/x-ndjson]
output: image/svg+xml
parameters:
  - name: kind
    type: string
    default: line
    values: [line, bar, scatter]
    description: How values are drawn
  - name: x
    type: string
    plain: true
    description: The column along the bottom; without, the first
  - name: y
    type: string
    plain: true
    description: The columns to draw, as low+high; without, all others with numbers
  - name: by
    type: string
    plain: true
    description: A column with one series for each of its values
  - name: title
    type: string
    plain: true
    description: A line above the chart
  - name: width
    type: integer
    default: 800
    description: In pixels
  - name: height
    type: integer
    default: 450
    description: In pixels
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
limits: { memory: 1GiB, time: 60s, output: 256MiB }
capabilities: []
