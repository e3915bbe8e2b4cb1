name: thumbnail
version: 1.0.0
description: A small, upright copy of a JPEG, PNG or WebP picture
input: [image/jpeg, image/png, image/webp]
parameters:
  - name: size
    type: integer
    default: 256
    description: The longer side in pixels, up to 2048; a smaller picture keeps its size
  - name: format
    type: string
    values: [jpeg, png, webp]
    description: The output's format; without, the input's
  - name: quality
    type: integer
    default: 85
    description: Of a JPEG, from 1 to 100
limits: { memory: 2GiB, time: 60s, output: 64MiB }
capabilities: []
