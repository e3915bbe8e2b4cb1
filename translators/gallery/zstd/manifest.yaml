name: zstd
version: 1.0.0
description: Compresses with Zstandard
input: ["*/*"]
output: application/zstd
parameters:
  - name: level
    type: integer
    default: 3
    description: From 1 (fast) to 19 (small)
limits: { memory: 256MiB, time: 10min, output: 64GiB }
capabilities: []
