name: yaml2json
version: 1.0.0
description: YAML to JSON, one value for each document
input: [application/yaml]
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
  - name: strip
    type: boolean
    description: Whether tags such as !Ref are left out; without, they are an error
limits: { memory: 1GiB, time: 60s, output: 4GiB }
capabilities: []
