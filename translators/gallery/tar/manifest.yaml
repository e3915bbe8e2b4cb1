name: tar
version: 1.0.0
description: "Shows a tar archive as a folder: plain, gzip, zstd, xz or bzip2"
input: [application/x-tar, application/gzip, application/zstd, application/x-xz, application/x-bzip2]
tree: true
parameters:
  - name: encoding
    default: auto
    description: "Of the names: auto, windows-1252, shift_jis, gbk, koi8-r and so on"
  - name: ratio
    type: integer
    default: 2000
    description: "How many times an archive above 256 MiB may expand; 0 for no limit"
  - name: partial
    type: boolean
    default: false
    description: "Shows the members before the damage of a truncated or corrupt archive"
limits: { memory: 1GiB, time: 30min, output: 64GiB }
capabilities: []
