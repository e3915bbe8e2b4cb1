# What lux9 knows about this translator. lux9 translator inspect __NAME__ shows it.
name: __NAME__
version: 1.0.0
description: Numbers the lines of a text
input: ["text/*"]
output: text/plain
parameters:
  - { name: start, type: integer, default: 1, description: The number of the first line }
limits: { memory: 64MiB, time: 10s }
capabilities: []
