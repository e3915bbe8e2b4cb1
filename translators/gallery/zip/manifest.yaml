name: zip
version: 1.0.0
description: "Shows a zip archive as a folder"
input: [application/zip]
tree: true
parameters:
  - name: encoding
    default: auto
    description: "Of names that are not marked as UTF-8: auto, cp437, shift_jis, gbk, euc-kr, cp866 and so on"
  - name: ratio
    type: integer
    default: 2000
    description: "How many times a member above 256 MiB may expand; 0 for no limit"
limits: { memory: 1GiB, time: 30min, output: 64GiB }
capabilities: []
