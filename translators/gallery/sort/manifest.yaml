name: sort
version: 1.0.0
description: Sorts lines, as sort does in the C locale
input: ["text/*"]
output: text/plain
parameters:
  - name: reverse
    type: boolean
    default: false
    description: Whether the last comes first (sort -r)
  - name: numeric
    type: boolean
    default: false
    description: Whether numbers are compared by value (sort -n)
  - name: unique
    type: boolean
    default: false
    description: Whether of equal lines only the first stays (sort -u)
  - name: key
    secret: false
    type: string
    plain: true
    description: "What is compared, as in sort -k: 2 is from the second field on, 2,2 that field alone; 2-2 says the same in a path"
  - name: separator
    type: string
    plain: true
    description: "What parts the fields, as in sort -t: a character, or tab, comma or semicolon; without, blanks"
  - name: encoding
    type: string
    plain: true
    description: "The input's encoding, as windows-1250 or shift_jis, or bytes to decode nothing; without, it is sniffed"
limits: { memory: 1GiB, time: 60s, output: 4GiB }
capabilities: []
