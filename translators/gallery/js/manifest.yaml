name: js
version: 1.1.0
description: Computes with a line of JavaScript, from input, lines, json or bytes
input: ["*/*"]
parameters:
  - name: code
    type: string
    default: input
    description: "JavaScript whose last value is the output: text and bytes as they are, other values as JSON"
limits: { memory: 1GiB, time: 60s, output: 4GiB }
capabilities: []
