- name: a frame of the zstd command
  inputBase64: KLUv/QRYMQAAaGVsbG8KU4i9kQ==
  output: "hello\n"
- name: frames follow each other, and skippable ones are left out
  inputBase64: UCpNGAEAAAB4KLUv/QRYCQAAYVtujKkotS/9BFgJAABim5/zGg==
  output: ab
- name: an output that ends with a full buffer
  inputBase64: KLUv/QRYVAAAEAAAAQD7/znAAgMAEABAJw+m
  outputSha256: 8a39d2abd3999ab73c34db2476849cddf303ce389b35826850f9a700589b4a90
- name: data that is cut off is refused
  inputBase64: KLUv/QRYMQAAaGVsbG8KU4g=
  fails: true
  message: ends before its last frame
- name: a wrong checksum is refused
  inputBase64: KLUv/QRYMQAAamVsbG8KU4i9kQ==
  fails: true
  message: checksum
- name: other bytes after the last frame are refused
  inputBase64: KLUv/QRYCQAAYVtujKl0cmFpbGluZwo=
  fails: true
  message: follows the last frame
- name: gzip data is named
  inputBase64: H4sIAAAAAAAAA0sEAEO+t+gBAAAA
  fails: true
  message: gunzip
- name: an empty input is refused
  input: ""
  fails: true
  message: empty
