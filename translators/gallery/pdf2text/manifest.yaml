name: pdf2text
version: 1.0.0
description: The text of a PDF
input: [application/pdf]
output: text/plain
parameters:
  - name: pages
    type: string
    plain: true
    description: Which pages, as 3, 2-5 or 4-; without, all
  - name: password
    type: string
    plain: true
    description: Of an encrypted PDF
  - name: partial
    type: boolean
    default: false
    description: Whether a scan or a damaged PDF gives the text that can be read, instead of an error
limits: { memory: 2GiB, time: 120s, output: 1GiB }
capabilities: []
