- name: a short text gives the frame that the zstd command writes
  input: "hello\n"
  outputBase64: KLUv/SQGMQAAaGVsbG8KU4i9kQ==
- name: an empty input gives an empty frame
  input: ""
  outputBase64: KLUv/SQAAQAAmenYUQ==
- name: a level beyond 19 is refused
  with: { level: 20 }
  input: ""
  fails: true
  message: from 1 to 19
