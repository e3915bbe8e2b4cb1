name: toml2json
version: 1.0.0
description: TOML to JSON
input: [application/toml]
output: application/json
inverse: true
parameters:
  - name: compact
    type: boolean
    default: false
    description: Whether each value is one line
  - name: encoding
    type: string
    plain: true
    description: "The input's encoding, as windows-1250 or shift_jis; without, it is sniffed"
limits: { memory: 1GiB, time: 60s, output: 4GiB }
capabilities: []
