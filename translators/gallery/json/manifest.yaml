name: json
version: 1.0.0
description: "Shows a JSON document as a folder: objects and arrays are directories, other values are files"
input: [application/json]
tree: true
inverse: true
parameters:
  - name: encoding
    default: auto
    description: "auto, or a name like utf-16le or windows-1252"
limits: { memory: 1GiB, time: 60s, output: 1GiB }
capabilities: []
