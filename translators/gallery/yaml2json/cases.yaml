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
- name: a tag is not left out unasked
  input: "!Ref bucket"
  fails: true
  message: strip=true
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
- name: an edit keeps comments, blanks and quotes
  with: { compact: true }
  input: "# top\nport:   80  # http\n\nname: 'a'\nmode: 0x10\n"
  edit: "{\"port\":81,\"name\":\"it's\",\"mode\":16}\n"
  saved: "# top\nport:   81  # http\n\nname: 'it''s'\nmode: 0x10\n"
- name: keys are added, removed, renamed and moved
  with: { compact: true }
  input: "a: 1 # one\n# about b\nb: 2\nc: 3 # three\nd: 4 # four\n"
  edit: "{\"d\":4,\"a\":1,\"e\":3,\"f\":{\"g\":[1,{\"h\":\"no\"}]}}\n"
  saved: "d: 4 # four\na: 1 # one\ne: 3 # three\nf:\n  g:\n    - 1\n    - h: \"no\"\n"
- name: an item keeps its comment when another goes
  with: { compact: true }
  input: "- n: a # A\n  v: 1\n- n: b # B\n  v: 2\n"
  edit: "[{\"n\":\"b\",\"v\":3}]\n"
  saved: "- n: b # B\n  v: 3\n"
- name: brackets stay brackets
  with: { compact: true }
  input: "a: [1, 2] # c\nb: {\n  x: 1, # X\n  y: 2 # Y\n}\n"
  edit: "{\"a\":[1,2,\"p,q\"],\"b\":{\"x\":1,\"y\":2,\"z\":3}}\n"
  saved: "a: [1, 2, \"p,q\"] # c\nb: {\n  x: 1, # X\n  y: 2, # Y\n  z: 3\n}\n"
- name: a literal block stays one
  with: { compact: true }
  input: "run: | # sh\n    a\n    b\nnext:\n"
  edit: "{\"run\":\"a\\nc\\n\",\"next\":\"x\\ny\"}\n"
  saved: "run: | # sh\n    a\n    c\nnext: |-\n  x\n  y\n"
- name: an alias stays while it equals its anchor
  with: { compact: true }
  input: "a: &x 1\nb: *x\nc: *x\n"
  edit: "{\"a\":2,\"b\":2,\"c\":3}\n"
  saved: "a: &x 2\nb: *x\nc: 3\n"
- name: a merged key is overridden
  with: { compact: true }
  input: "base: &b\n  p: 1\n  q: 2\ndev:\n  <<: *b # all\n  r: 3\n"
  edit: "{\"base\":{\"p\":1,\"q\":2},\"dev\":{\"p\":1,\"q\":5,\"r\":3}}\n"
  saved: "base: &b\n  p: 1\n  q: 2\ndev:\n  <<: *b # all\n  r: 3\n  q: 5\n"
- name: documents, with CRLF
  with: { compact: true }
  input: "---\r\na: 1 # A\r\n---\r\nb: 2\r\n"
  edit: "{\"a\":1}\n{\"b\":3}\n[1]\n"
  saved: "---\r\na: 1 # A\r\n---\r\nb: 3\r\n---\r\n- 1\r\n"
- name: a file of comments gets a document
  with: { compact: true }
  input: "# later\n"
  edit: "{\"a\":1}\n"
  saved: "# later\na: 1\n"
- name: an edit that is not JSON
  input: "a: 1\n"
  edit: "{\"a\": }"
  refused: "line 1, column 7"
- name: an empty edit
  input: "a: 1\n"
  edit: ""
  refused: "empty"
- name: a new value is spelled like the old
  with: { compact: true }
  input: "- {mode: 0644, mask: 0xFF, a: yes, b: True, day: 2024-01-01}\n- 80:80\n- 80:81\n"
  edit: "[{\"mode\":1777,\"mask\":10,\"a\":\"no\",\"b\":false,\"day\":\"2025-02-03\"},\"81:80\",\"22:22\",{\"mode\":600}]\n"
  saved: "- {mode: 01777, mask: 0x0A, a: no, b: False, day: 2025-02-03}\n- 81:80\n- \"22:22\"\n- mode: 0600\n"
- name: a mode stays octal
  with: { compact: true }
  input: "mode: 0644\n"
  edit: "{\"mode\":384}\n"
  refused: "not octal"
- name: a zero that is typed or deleted by hand is an edit
  with: { compact: true }
  input: "a: 1.1\nb: 2.50\n"
  edit: "{\"a\":1.10,\"b\":2.5}\n"
  saved: "a: 1.10\nb: 2.5\n"
- name: an alias is not parted from its changed anchor
  with: { compact: true }
  input: "a: &x 1\nb: *x\n"
  edit: "{\"a\":2,\"b\":1}\n"
  refused: "Line 2 has an alias"
- name: nor is a merged key
  with: { compact: true }
  input: "a: &x {p: 1}\nb: {<<: *x}\n"
  edit: "{\"a\":{\"p\":2},\"b\":{\"p\":1}}\n"
  refused: "Line 2 has an alias"
- name: an edited alias keeps its other keys
  with: { compact: true }
  input: "a: &x {p: 1, q: 1}\nb: *x\n"
  edit: "{\"a\":{\"p\":1,\"q\":1},\"b\":{\"p\":1,\"q\":2}}\n"
  saved: "a: &x {p: 1, q: 1}\nb:\n  <<: *x\n  q: 2\n"
- name: a tagged value keeps its type
  with: { compact: true, strip: true }
  input: "a: !Ref b\n"
  edit: "{\"a\":1}\n"
  refused: "tag !Ref"
- name: a copy would lose its tag
  with: { compact: true, strip: true }
  input: "a: {b: !Ref c}\n"
  edit: "{\"a\":{\"b\":\"c\"},\"d\":{\"b\":\"c\"}}\n"
  refused: "without its tag"
- name: a move to another mapping would lose its comment
  with: { compact: true }
  input: "a: 1 # A\nb: {c: 2}\n"
  edit: "{\"b\":{\"c\":2,\"a\":1}}\n"
  refused: "without its comment"
- name: an item that is moved and edited keeps its comments
  with: { compact: true }
  input: "# A\n- n: a\n  v: 1\n  # w: 2\n\n# B\n- n: b\n"
  edit: "[{\"n\":\"b\"},{\"n\":\"a\",\"v\":2}]\n"
  saved: "# B\n- n: b\n\n# A\n- n: a\n  v: 2\n  # w: 2\n"
- name: an edit with a repeated key
  with: { compact: true }
  input: "a: 1\n"
  edit: "{\"a\":2,\"a\":1}\n"
  refused: "key twice"
- name: keys that a tool has sorted stay in their places, and a folded text stays folded
  with: { compact: true }
  input: "z: >-\n  x\na: 1\n"
  edit: '{"a":1,"z":"y"}'
  saved: "z: >-\n  y\na: 1\n"
  readsBack: "{\"z\":\"y\",\"a\":1}\n"
- name: a key that is renamed and put last keeps its tag
  with: { compact: true, strip: true }
  input: "a: !Ref x\nb: 1\n"
  edit: "{\"b\":1,\"c\":\"x\"}\n"
  saved: "b: 1\nc: !Ref x\n"
