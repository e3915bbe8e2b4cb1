# What lux9 knows about this translator. lux9 translator inspect __NAME__ shows it.
name: __NAME__
version: 1.0.0
description: The title of a Markdown text, which can be edited
input: [text/markdown]
output: text/plain
inverse: true
limits: { memory: 64MiB, time: 10s }
capabilities: []
