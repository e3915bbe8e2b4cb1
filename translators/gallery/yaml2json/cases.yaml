- name: keys keep their order, and comments go
  input: "# ports\nz: 1\na:\n  - x  # first\n  - {}\n"
  output: "{\n  \"z\": 1,\n  \"a\": [\n    \"x\",\n    {}\n  ]\n}\n"
  quiet: true
- name: scalars have the types of YAML 1.2
  with: { compact: true }
  input: "[no, ~, True, '1', 0x1f, 0o17, +.5, 1.10, 12345678901234567890123, 1_000, 22:22, 2024-01-31, !!str 5]"
  output: |
    ["no",null,true,"1",31,15,0.5,1.10,12345678901234567890123,"1_000","22:22","2024-01-31","5"]
- name: each document is a value
  with: { compact: true }
  input: "a: 1\r\n---\r\n- |\r\n  x\r\n  y\r\n"
  output: "{\"a\":1}\n[\"x\\ny\\n\"]\n"
- name: a file without a document is null
  input: "# nothing\n"
  output: "null\n"
- name: own keys win over merged ones, and the first merged mapping over the second
  with: { compact: true }
  input: "a: &a {x: 1, y: 1}\nb: &b {y: 2, z: 2}\nc:\n  z: 3\n  <<: [*a, *b]\n  x: 3\n"
  output: |
    {"a":{"x":1,"y":1},"b":{"y":2,"z":2},"c":{"z":3,"x":3,"y":1}}
- name: a leading zero is noted
  with: { compact: true }
  input: "a: 1\nmode: 0644\n"
  output: "{\"a\":1,\"mode\":644}\n"
  message: Line 2 has a number with a leading zero
- name: a tag is noted
  input: "!Ref bucket"
  output: "\"bucket\"\n"
  message: has a tag
- name: infinity becomes a string
  input: "-.inf"
  output: "\"-.inf\"\n"
  message: JSON cannot show
- name: a mistake has its place
  input: "a: 1\nb: c: d\n"
  fails: true
  message: "line 2, column 5"
- name: a key that comes twice is refused
  input: "a: 1\nb: 2\na: 3\n"
  fails: true
  message: Line 3 repeats the key "a"
- name: a mapping as a key is refused
  input: "a: {{ name }}\n"
  fails: true
  message: as a key
- name: an alias inside its anchor is refused
  input: "&a [*a]"
  fails: true
  message: inside its own anchor
- name: aliases that expand a millionfold are refused
  input: |
    a: &a [x, x, x, x, x, x, x, x, x]
    b: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a]
    c: &c [*b, *b, *b, *b, *b, *b, *b, *b, *b]
    d: &d [*c, *c, *c, *c, *c, *c, *c, *c, *c]
    e: &e [*d, *d, *d, *d, *d, *d, *d, *d, *d]
    f: &f [*e, *e, *e, *e, *e, *e, *e, *e, *e]
    g: &g [*f, *f, *f, *f, *f, *f, *f, *f, *f]
  fails: true
  message: more than 128 MiB
- name: a no-break space is named
  input: "a:\u00a01\nb: 2\n"
  fails: true
  message: no-break space
