# What lux9 translator test checks: what goes in, with which parameters, and what must come out.
- name: numbers lines from 1
  input: "a\nb\n"
  output: "1\ta\n2\tb\n"

- name: begins where start says, and leaves the last line without an end
  with: { start: 10 }
  input: "a\nb"
  output: "10\ta\n11\tb"

- name: an empty input gives an empty output
  input: ""
  output: ""

- name: text from Windows is decoded
  inputBase64: //7pAAoA
  output: "1\té\n"

- name: a start that is no number is refused
  with: { start: one }
  input: a
  fails: true
  message: whole number
