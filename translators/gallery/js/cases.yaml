- name: a text is written as it is
  with: { code: input.toUpperCase() }
  input: "héllo\n"
  output: "HÉLLO\n"
  quiet: true

- name: other values are JSON, and braces are an object
  with: { code: "{sum: json.reduce((a, b) => a + b), set: new Set(json)}" }
  input: "[1, 1]"
  output: "{\n  \"sum\": 2,\n  \"set\": [\n    1\n  ]\n}\n"

- name: statements, console.log, and no value
  with: { code: "for (const line of lines) console.log(line.length, [line]); undefined" }
  input: "ab\r\n\r\nc"
  output: "2 [\"ab\"]\n0 [\"\"]\n1 [\"c\"]\n"

- name: the values of an iterator come one by one
  with: { code: "lines.values().map((line) => ({ line }))" }
  input: "a\nb\n"
  output: "{\"line\":\"a\"}\n{\"line\":\"b\"}\n"

- name: bytes stay bytes
  with: { code: bytes.toReversed() }
  inputBase64: /wAK
  outputBase64: CgD/

- name: its names can be declared again
  with: { code: "const lines = input.split(' '); lines[1]" }
  input: a b
  output: b

- name: UTF-16 and byte order marks
  with: { code: lines.concat(input).join() }
  inputBase64: /v8A6QAKAGI=
  output: "é,b,é\nb"

- name: lines that are not UTF-8 are windows-1252
  inputBase64: w6kKgPw=
  output: "é\n€ü"
  message: windows-1252

- name: TextDecoder replaces as the Encoding Standard says, also in a stream
  with:
    code: |
      const decoder = new TextDecoder();
      const pieces = [...bytes].map((byte) => decoder.decode(Uint8Array.of(byte), { stream: true }));
      [new TextDecoder().decode(bytes), pieces.join("") + decoder.decode()].join("|")
  # BOM, a, a cut 4-byte sequence, b, a surrogate, U+1F600, a cut 3-byte sequence
  inputBase64: 77u/YfCfmGLtoIDwn5iA4oI=
  output: "a\uFFFDb\uFFFD\uFFFD\uFFFD😀\uFFFD|a\uFFFDb\uFFFD\uFFFD\uFFFD😀\uFFFD"

- name: a lone surrogate is written as U+FFFD
  with: { code: "'a\\ud800'" }
  input: ""
  output: "a\uFFFD"

- name: promises are awaited, and timers run in their order without waiting
  with:
    code: |
      const order = [];
      setTimeout(() => order.push(2), 2e6);
      setTimeout(() => order.push(1), 1e6);
      await new Promise((resolve) => setTimeout(resolve, 3e6));
      order.join()
  input: ""
  output: "1,2"

- name: an error in a timer fails the run, also after the result
  with: { code: "setTimeout(() => setTimeout(() => { throw Error('late') }, 5000)); 'ok'" }
  input: ""
  fails: true
  message: "Error: late"

- name: many other timers hide no error of one that was set before the result
  with:
    code: |
      setInterval(() => {}, 1);
      for (let i = 0; i < 120; i++) setTimeout(() => {});
      setTimeout(() => { throw Error("last") }, 500).refresh();
      "ok"
  input: ""
  fails: true
  message: "Error: last"

- name: a timer that never ends is stopped with a notice
  with: { code: "setInterval(() => {}, 10); 'ok'" }
  input: ""
  output: ok
  message: "Notice: The script's timers"

- name: cleared and unreferenced timers do not outlast the result
  with:
    code: |
      const fail = () => { throw Error("late") };
      setTimeout(fail, 10).unref?.();
      clearTimeout(Number(setTimeout(fail, 10)));
      AbortSignal.timeout(10).onabort = fail;
      "ok"
  input: ""
  output: ok
  quiet: true

- name: structuredClone keeps cycles
  with: {
    code: "const a = {m: new Map([[1, [2]]])}; a.a = a; const b = structuredClone(a); [b !== a, b.a === b, b.m.get(1)].join()",
  }
  input: ""
  output: true,true,2

- name: an error names its line
  with: { code: "1;\nnull.x" }
  input: ""
  fails: true
  message: "line 2: TypeError: cannot read property 'x' of null"

- name: a syntax error names its line
  with: { code: "1;\n\na b" }
  input: ""
  fails: true
  message: "line 3: SyntaxError"

- name: a rejection that nothing handles is an error
  with: { code: "Promise.reject(new Error('lost')); 1" }
  input: ""
  fails: true
  message: lost

- name: a promise that is never settled is an error
  with: { code: "new Promise(() => {})" }
  input: ""
  fails: true
  message: never settled

- name: a function is no result
  with: { code: input.toUpperCase }
  input: ""
  fails: true
  message: The result is a function

- name: there are no files without a grant
  with: { code: "Lux9.readFile('/etc/hostname')" }
  input: ""
  fails: true
  message: /etc/hostname

- name: console.log fills in its format
  with: { code: "console.log('%s is %d%%, %i %s', 'a', '1.5', 2.9); new Blob(['b'])" }
  input: ""
  output: "a is 1.5%, 2 %s\nb"

# A search through the text would take an hour.
- name: a pattern with ^ is tried only at the start
  with:
    code: "const text = 'a'.repeat(1e7); Array(1e4).fill(/^x|(^y|^z)/).some((one) => one.test(text))"
  input: ""
  output: "false\n"

# With colliding hashes, this would take minutes.
- name: numbers and short texts are spread over a hash table
  with: {
    code: "const all = new Set(); for (let i = 0; i < 2e5; i++) all.add(i).add(i.toString(36)); all.size",
  }
  input: ""
  output: "400000\n"

- name: long numbers keep their digits, and floats stay numbers
  with: { code: "json.filter((row) => row.open).values()" }
  input: |
    [{"open": true, "id": 1800000000000000001, "low": -9007199254740993, "sum": 12345678901234567.89, "far": [1e400, 1e-400]},
     {"open": false}, {"open": true, "text": "1800000000000000001", "floats": [0.1, 1.10, 1e-007, 0.10000000000000001]}]
  output: |
    {"open":true,"id":1800000000000000001,"low":-9007199254740993,"sum":12345678901234567.89,"far":[1e400,1e-400]}
    {"open":true,"text":"1800000000000000001","floats":[0.1,1.1,1e-7,0.1]}
  quiet: true

- name: only a number that would lose digits has another type
  with: { code: "json.map((value) => typeof value).join()" }
  input: "[9007199254740991, 9007199254740992, 0.30000000000000004, -73.985129999999998, 1.500000000000000000000, 0e999, 5e-324, 99999999999999.99]"
  output: number,bigint,number,number,number,number,number,object

- name: long numbers can be copied, compared and written by the script
  with:
    code: |
      console.log(json, json[2]);
      [JSON.stringify(structuredClone(json)), new Set(json).size, json[0] === 1800000000000000001n, json[0] > 5, `${json[2]}`, Number(String(json[2]))].join(" ")
  input: "[1800000000000000001, 1800000000000000002, 0.12345678901234567891, 1.2345678901234567891e-1]"
  output: "[1800000000000000001,1800000000000000002,0.12345678901234567891,0.12345678901234567891] 0.12345678901234567891\n\
    [1800000000000000001,1800000000000000002,0.12345678901234567891,0.12345678901234567891] 3 true true 0.12345678901234567891 0.12345678901234568"

- name: JSON.parse rounds as in Node
  with: { code: "[json, JSON.parse(input)].join()" }
  input: "1800000000000000001"
  output: 1800000000000000001,1800000000000000000

- name: a long integer does not mix with numbers
  with: { code: "json + 1" }
  input: "1800000000000000001"
  fails: true
  message: round it with Number(value)

- name: arithmetic with a long decimal fails
  with: { code: "json + 1" }
  input: "12345678901234567.89"
  fails: true
  message: 12345678901234567.89 has more digits than a number holds

- name: a long integer is not compared with a rounded literal
  with: { code: "json.filter((id) => id === 1800000000000000001)" }
  input: "[1800000000000000001]"
  fails: true
  message: write the number as 1800000000000000001n

- name: nor is it ordered by one
  with: { code: "json.filter((id) => 1800000000000000002 > id)" }
  input: "[1800000000000000001]"
  fails: true
  message: write the number as 1800000000000000001n

- name: a long decimal is not compared with a rounded literal
  with: { code: "json.includes(0.12345678901234567891)" }
  input: "[0.12345678901234567891]"
  fails: true
  message: compare String(value)

- name: a long decimal is formatted from its digits
  with:
    code: >-
      json.map((one) => [one.toFixed(2), one.toFixed(), one.toPrecision(19), one.toPrecision(3), one.toExponential()].join(" ")).join("\n")
  input: "[12345678901234567.89, -99999999999999999.995, 0.00512345678901234567891]"
  output: "12345678901234567.89 12345678901234568 12345678901234567.89 1.23e+16 1.234567890123456789e+16\n\
    -100000000000000000.00 -100000000000000000 -100000000000000000.0 -1.00e+17 -9.9999999999999999995e+16\n\
    0.01 0 0.005123456789012345679 0.00512 5.12345678901234567891e-3"

- name: a long integer is not looked up among rounded literals
  with: { code: "new Set([1800000000000000001]).has(json)" }
  input: "1800000000000000001"
  fails: true
  message: write the number as 1800000000000000001n

- name: nor is a long decimal
  with: { code: "new Map([[0.12345678901234567891, 1]]).get(json)" }
  input: "0.12345678901234567891"
  fails: true
  message: compare String(value)

- name: other lookups of long numbers work
  with: {
    code: "[new Map([[json, 0]]).get(json), new Set([5]).has(json), new Set([1800000000000000001n]).has(json)].join()",
  }
  input: "1800000000000000001"
  output: 0,false,true

- name: parseInt and parseFloat keep the digits of a long number
  with:
    code: |
      console.log("%i %f", json[1], json[0]);
      json.flatMap((one) => [parseInt(one), parseFloat(one)]).join(" ")
  input: "[1800000000000000001, -12345678901234567.89, 2.12345678901234567891]"
  output: "-12345678901234567 1800000000000000001\n1800000000000000001 1800000000000000001 \
    -12345678901234567 -12345678901234567.89 2 2.12345678901234567891"

- name: a long number is finite, and may be an integer
  with: { code: "[json.map(Number.isFinite), json.map(Number.isInteger)].join(' ')" }
  input: "[1800000000000000001, 12345678901234567.89]"
  output: true,true true,false

- name: a whole long number is one value in any spelling
  with: { code: "[new Set(json).size, json[1] === json[0], json[1].toFixed(2)].join()" }
  input: "[1800000000000000001, 1800000000000000001.00, 1.800000000000000001e18]"
  output: 1,true,1800000000000000001.00

- name: a long decimal is not written in another base
  with: { code: "json.toString(16)" }
  input: "12345678901234567.89"
  fails: true
  message: in base 16

# In a small collection, the two numbers would share a bucket and be compared anyway.
- name: a rounded literal is not looked up among long integers
  with: { code: "Map.groupBy([...json, ...Array(99).keys()], (id) => id).get(1800000000000000001)" }
  input: "[1800000000000000001]"
  fails: true
  message: write the number as 1800000000000000001n

- name: nor among long decimals
  with: { code: "new Set([...json, ...Array(99).keys()]).delete(0.12345678901234567891)" }
  input: "[0.12345678901234567891]"
  fails: true
  message: compare String(value)

- name: nor among the properties of an object
  with: { code: "Object.groupBy(json, (id) => id)[1800000000000000001]" }
  input: "[1800000000000000001]"
  fails: true
  message: write the number as 1800000000000000001n

- name: sets of long and of rounded numbers are not united
  with: { code: "new Set(json).union(new Set([...Array(99).keys(), ...JSON.parse(input)])).size" }
  input: "[1800000000000000001]"
  fails: true
  message: write the number as 1800000000000000001n

- name: long numbers share a collection with others, and can be rounded on purpose
  with: {
    code: "[new Set(json).size, new Set(json).has(2.5), new Set(json.map(Number)).size, parseInt('12px')].join()",
  }
  input: "[1800000000000000001, 1800000000000000002, 1e300, 0.5]"
  output: 4,false,3,12
