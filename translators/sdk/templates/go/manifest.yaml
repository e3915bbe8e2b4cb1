# What lux9 knows about this translator. lux9 translator inspect __NAME__ shows it.
name: __NAME__
version: 1.0.0
description: Numbers the lines of a text
input: ["text/*"]
output: text/plain
parameters:
  - { name: start, type: integer, default: 1, description: The number of the first line }
# Go always reads the clock. With fixed, it shows the year 2000, and results are cached. Write real if they depend on the date.
clock: fixed
limits: { memory: 64MiB, time: 10s }
capabilities: []
