- name: ten lines where nothing is said
  input: "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n12\n"
  output: "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n"
- name: as many lines as asked for
  with: { n: 2 }
  input: "a\n\nc\n"
  output: "a\n\n"
- name: fewer lines than asked for, the last without its end
  with: { n: 5 }
  input: "a\nb"
  output: "a\nb"
- name: no lines
  with: { n: 0 }
  input: "a\n"
  output: ""
- name: bytes, in spite of the default of lines
  with: { bytes: 3 }
  inputBase64: AP8KYQ==
  outputBase64: AP8K
- name: more bytes than there are
  with: { bytes: 18446744073709551615 }
  input: "a"
  output: "a"
- name: a number beyond 64 bits is refused
  with: { bytes: 18446744073709551616 }
  input: "a"
  fails: true
  message: whole number
- name: bytes up to the largest safe number
  with: { bytes: 9007199254740991 }
  input: "a"
  output: "a"
- name: a negative number is refused
  with: { n: -1 }
  input: "a"
  fails: true
  message: whole number
- name: UTF-16 is cut after a whole line end
  with: { n: 1 }
  inputBase64: //4KTmEACgBiAAoA
  outputBase64: //4KTmEACgA=
  quiet: true
- name: lines that end with CR
  with: { n: 1 }
  input: "a\rb\r"
  output: "a\r"
  quiet: true
