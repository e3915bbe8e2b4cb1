name: gunzip
version: 1.1.0
description: "Decompresses gzip data; what is corrupt or cut short is an error"
input: [application/gzip]
output: application/octet-stream
inverse: true
parameters: []
limits: { memory: 64MiB, time: 60s, output: 4GiB }
capabilities: []
