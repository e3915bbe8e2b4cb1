# lux9 translator test runs these. `members` is the whole tree; `member` names one file of it.
- name: sections are directories, and keys are files
  input: "top = 1\n[server]\nhost = example.org\nport=8080\n"
  members:
    top: "1\n"
    server/host: "example.org\n"
    server/port: "8080\n"
- name: comments and empty lines are left out, and an empty section stays
  input: "; a = b\r\n\r\n# c = d\r\n[empty]\r\n"
  members:
    empty/: ""
- name: a name may have quotes, and a value an equals sign
  input: "[a \"b\"]\nquery = x=é"
  member: a "b"/query
  output: "x=é\n"
- name: any other line is refused
  input: "[a]\nwhat is this\n"
  fails: true
  message: Line 2
