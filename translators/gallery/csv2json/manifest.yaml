name: csv2json
version: 1.0.0
description: CSV to a JSON array, one row a line, named by the header row
input: [text/csv, text/tab-separated-values]
output: application/json
parameters:
  - name: delimiter
    type: string
    plain: true
    default: auto
    description: "What parts the fields: a character, or auto, comma, tab, semicolon, pipe or space"
  - name: header
    type: boolean
    default: true
    description: "Whether the first row names the columns; without, each row is an array"
  - name: types
    type: boolean
    default: false
    description: Whether numbers, true and false lose their quotes
  - name: encoding
    type: string
    plain: true
    description: "The input's encoding, as windows-1250 or shift_jis; without, it is sniffed"
  - name: skip
    type: integer
    description: How many lines to leave out at the top of each file; without, a clear title is left out
  - name: decimal
    type: string
    values: [point, comma]
    description: The decimal mark, for types=true; without, it is sniffed
  - name: quotes
    type: boolean
    description: Whether fields may stand in quotes, as they may by default; if not, a quote is an ordinary character
  - name: tidy
    type: boolean
    default: false
    description: Whether to drop blanks around fields, empty rows, and empty columns at the end
  - name: repeats
    type: boolean
    default: false
    description: Whether rows that repeat the header are kept
  - name: unguard
    type: boolean
    description: With false, the apostrophe that guards a formula, as in '=1+1, stays in the text
  - name: fill
    type: boolean
    default: false
    description: Whether a row that is shorter than the header gets empty fields at its end, instead of an error
limits: { memory: 256MiB, time: 60s, output: 4GiB }
capabilities: []
