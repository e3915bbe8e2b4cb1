- name: keys keep their order
  input: "z = 1 # one\n[a]\nb = 'x'\n"
  output: "{\n  \"z\": 1,\n  \"a\": {\n    \"b\": \"x\"\n  }\n}\n"
  quiet: true
- name: numbers keep their digits, and dates become strings
  with: { compact: true }
  input: "a = [9_223_372_036_854_775_807, 0xff, -0, +1_0.50, true]\r\nb = 1979-05-27 07:32:00Z\r\n[[c]]\r\nd.e = 07:32:00\r\n"
  output: |
    {"a":[9223372036854775807,255,0,10.50,true],"b":"1979-05-27T07:32:00Z","c":[{"d":{"e":"07:32:00"}}]}
- name: an empty file is an empty object
  input: ""
  output: "{}\n"
- name: infinity becomes a string
  with: { compact: true }
  input: "a = -inf"
  output: "{\"a\":\"-inf\"}\n"
  message: JSON cannot show
- name: a mistake has its place
  input: "a = 1\na = 2\n"
  fails: true
  message: "line 2, column 1: duplicate key"
- name: an integer beyond 64 bits is refused
  input: "a = 9223372036854775808"
  fails: true
  message: 64 bits
- name: a Markdown fence is named
  input: "```toml\na = 1\n```\n"
  fails: true
  message: Markdown fence
- name: an edit keeps types, bases, quotes and line ends
  with: { compact: true }
  input: "a = 0o644 # A\r\nb = 'x'\r\nc = 2024-01-01\r\nd = 1.5"
  edit: "{\"a\":384,\"b\":\"y\",\"c\":\"2025-01-01\",\"d\":2}\n"
  saved: "a = 0o600 # A\r\nb = 'y'\r\nc = 2025-01-01\r\nd = 2.0"
  readsBack: "{\"a\":384,\"b\":\"y\",\"c\":\"2025-01-01\",\"d\":2.0}\n"
- name: tables are added, renamed and removed
  with: { compact: true }
  input: "[a]\nx = 1 # X\n\n# B\n[b]\ny = 2\n"
  edit: "{\"top\":1,\"c\":{\"x\":1},\"d\":{\"z\":[1]}}\n"
  saved: "top = 1\n[c]\nx = 1 # X\n\n[d]\nz = [1]\n"
- name: null is refused
  with: { compact: true }
  input: "a = 1\n"
  edit: "{\"a\":null}\n"
  refused: "no null"
- name: a move to another table would lose its comment
  with: { compact: true }
  input: "[a]\nx = 1 # X\n[b]\n"
  edit: "{\"a\":{},\"b\":{\"x\":1}}\n"
  refused: "without its comment"
