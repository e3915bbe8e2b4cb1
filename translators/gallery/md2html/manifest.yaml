name: md2html
version: 1.0.0
description: Markdown, with GitHub's tables, task lists and footnotes, to HTML
input: [text/markdown]
output: text/html
parameters:
  - name: title
    type: string
    plain: true
    default: ""
    description: "The title of a whole page; without it only what is inside one"
  - name: page
    type: boolean
    default: false
    description: Whether to make a whole page without a title as well
  - name: unsafe
    type: boolean
    default: false
    description: "Whether all HTML in the text and links to scripts stay; trusted text only"
  - name: encoding
    type: string
    plain: true
    description: "The input's encoding, as windows-1250 or shift_jis; without, it is sniffed"
  - name: strip
    type: boolean
    description: Whether to leave out all HTML in the text, instead of keeping the HTML that GitHub keeps
limits: { memory: 2GiB, time: 5min, output: 4GiB }
capabilities: []
