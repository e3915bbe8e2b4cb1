- name: one member
  inputBase64: "H4sIAAAAAAACA8tIzcnJ5wIAIDA6NgYAAAA="
  outputBase64: "aGVsbG8K"
- name: members one after another
  inputBase64: "H4sIAAAAAAACA8tIzcnJ5wIAIDA6NgYAAAAfiwgAAAAAAAIDAwAAAAAAAAAAAB+LCAAAAAAAAgMrzy/KSeECAKhhON0GAAAA"
  outputBase64: "aGVsbG8Kd29ybGQK"
- name: a header with name, comment, extra field and checksum
  inputBase64: "H4sIHgAAAAACAwQAYWIAAG4AYwBL0ctIzcnJ5wIAIDA6NgYAAAA="
  outputBase64: "aGVsbG8K"
- name: bytes that are no text
  inputBase64: "H4sIAAAAAAACA2P4z8ULAMZ/ghsEAAAA"
  outputBase64: "AP8KDQ=="
- name: zeros after the last member, as a tape has them
  inputBase64: "H4sIAAAAAAACA8tIzcnJ5wIAIDA6NgYAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="
  outputBase64: "aGVsbG8K"
- name: anything else after the last member is an error
  inputBase64: "H4sIAAAAAAACA8tIzcnJ5wIAIDA6NgYAAABnYXJiYWdl"
  outputBase64: "aGVsbG8K"
  fails: true
  message: follows the last member
- name: a member after zeros is an error, as gunzip has it
  inputBase64: "H4sIAAAAAAACA8tIzcnJ5wIAIDA6NgYAAAAAH4sIAAAAAAACAyvPL8pJ4QIAqGE43QYAAAA="
  outputBase64: "aGVsbG8K"
  fails: true
  message: follows the last member
- name: a wrong checksum is an error
  inputBase64: "H4sIAAAAAAACA8tIzcnJ5wIAITA6NgYAAAA="
  fails: true
  message: corrupt
- name: a wrong length is an error
  inputBase64: "H4sIAAAAAAACA8tIzcnJ5wIAIDA6NgkAAAA="
  fails: true
  message: corrupt
- name: a wrong checksum of the header is an error
  inputBase64: "H4sIAgAAAAACAwAAqwAAgxbcjAEAAAA="
  outputBase64: ""
  fails: true
  message: corrupt
- name: data that is cut short is an error
  inputBase64: "H4sIAAAAAAACA8tIzcnJ5wIAIDA6NgY="
  fails: true
  message: ends before
- name: a header that is cut short is an error
  inputBase64: "H4sIAAA="
  outputBase64: ""
  fails: true
  message: ends before
- name: a reserved flag is an error
  inputBase64: "H4sIIAAAAAACA8tIzcnJ5wIAIDA6NgYAAAA="
  outputBase64: ""
  fails: true
  message: corrupt
- name: an unknown method is an error
  inputBase64: "H4sHAAAAAAACA8tIzcnJ5wIAIDA6NgYAAAA="
  outputBase64: ""
  fails: true
  message: corrupt
- name: what is not gzip data is an error
  inputBase64: "aGVsbG8K"
  outputBase64: ""
  fails: true
  message: not gzip data
- name: an empty input is an error
  inputBase64: ""
  outputBase64: ""
  fails: true
  message: is empty
- name: another format is named
  inputBase64: /Td6WFoAAA==
  fails: true
  message: "compressed with xz"
- name: an edit is compressed again
  inputBase64: "H4sIAAAAAAACA0vkAgAHoerdAgAAAB+LCAAAAAAAAgNL4gIAxPLH9gIAAAA="
  edit: "a\nb\nc\n"
- name: an edit that only shortens
  inputBase64: "H4sIAAAAAAACA0vkSuICAJcqVxgEAAAA"
  edit: "a\n"
- name: an edit that empties
  inputBase64: "H4sIAAAAAAACA0vkAgAHoerdAgAAAA=="
  edit: ""
- name: the blocks of bgzip are not given up
  inputBase64: "H4sIBAAAAAACAwYAQkMCAB0AS+QCAAeh6t0CAAAA"
  edit: "b\n"
  refused: "bgzip"
