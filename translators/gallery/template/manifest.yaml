name: template
version: 1.0.0
description: Fills a Jinja template with CSV or JSON
input: [text/csv, application/json, application/x-ndjson]
output: text/html
using: [template]
parameters:
  - name: text
    type: string
    plain: true
    description: The template; without, it is the first file of the recipe
  - name: escape
    type: string
    default: html
    values: [html, none]
    description: How values are escaped
  - name: strict
    type: boolean
    default: true
    description: Whether it is an error to print a missing value, or to compare text with a number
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
  - { name: types, type: boolean, default: false, description: As for csv2json }
  - { name: skip, type: integer, description: As for csv2json }
  - { name: decimal, values: [point, comma], description: As for csv2json }
  - { name: quotes, type: boolean, description: As for csv2json }
  - { name: tidy, type: boolean, default: false, description: As for csv2json }
  - { name: repeats, type: boolean, default: false, description: As for csv2json }
  - { name: unguard, type: boolean, description: As for csv2json }
  - { name: fill, type: boolean, default: false, description: As for csv2json }
limits: { memory: 1GiB, time: 60s, output: 1GiB }
capabilities: []
