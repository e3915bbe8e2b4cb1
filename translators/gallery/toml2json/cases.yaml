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
