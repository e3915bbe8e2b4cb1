name: unzstd
version: 1.0.0
description: Decompresses Zstandard
input: [application/zstd]
output: application/octet-stream
parameters: []
limits: { memory: 1280MiB, time: 10min, output: 64GiB }
capabilities: []
