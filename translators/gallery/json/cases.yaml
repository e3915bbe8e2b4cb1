- name: objects and arrays are directories
  input: "{\"server\": {\"port\": 8080, \"hosts\": [\"a\", \"b\\nc\"], \"tls\": null}, \"none\": {}, \"on\": true}"
  members: {
    "server/port": "8080\n",
    "server/hosts/0": "a\n",
    "server/hosts/1": "b\nc\n",
    "server/tls": "null\n",
    "none/": "",
    "on": "true\n",
  }
  quiet: true
- name: numbers keep their digits
  input: "[1.50, 12345678901234567890123, 1e999]"
  members: { "0": "1.50\n", "1": "12345678901234567890123\n", "2": "1e999\n" }
- name: keys that are no file names
  input: "{\"a/b\": 1, \"a%2Fb\": 2, \"\": 3, \"..\": 4, \"50%\": 5, \"%\": 6}"
  members: { "a%2Fb": "1\n", "a%252Fb": "2\n", "%": "3\n", "%2E%2E": "4\n", "50%": "5\n", "%25": "6\n" }
- name: of two equal keys, the last counts
  input: "{\"a\": {\"b\": 1}, \"a\": {\"c\": 2}}"
  members: { "a/c": "2\n" }
- name: escapes, and half of a surrogate pair
  input: "{\"\\u00e9\": \"\\ud83d\\ude00 \\ud83d!\"}"
  members: { "é": "😀 �!\n" }
- name: JSON Lines
  input: "{\"a\": 1}\r\n{\"a\": 2}\r\n"
  members: { "0/a": "1\n", "1/a": "2\n" }
- name: a byte order mark
  inputBase64: 77u/eyJhIjogIsOpIn0=
  members: { "a": "é\n" }
- name: UTF-16
  inputBase64: //57ACIAYQAiADoAIAAiAOkAIgB9AA==
  members: { "a": "é\n" }
- name: truncated
  input: "{\"a\": [1,"
  fails: true
  message: "truncated"
- name: a comment
  input: "{\n// why\n\"a\": 1}"
  fails: true
  message: "line 2 column 1; JSON has no comments"
- name: a trailing comma
  input: "[1,]"
  fails: true
  message: "no comma before"
- name: a single value
  input: "1"
  fails: true
  message: "no members"
- name: nested too deeply
  input: "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]"
  fails: true
  message: "128 levels"
- name: an empty file
  input: ""
  fails: true
  message: "empty"
- name: a number is saved in its place
  input: "{ \"port\":  80, \"name\": \"\\u00e9\",\n  \"tls\": null }"
  member: "port"
  edit: "8080\n"
  saved: "{ \"port\":  8080, \"name\": \"\\u00e9\",\n  \"tls\": null }"
- name: a string stays a string
  input: "{ \"port\":  80, \"name\": \"\\u00e9\",\n  \"tls\": null }"
  member: "name"
  edit: "1 \"2\"\n"
  saved: "{ \"port\":  80, \"name\": \"1 \\\"2\\\"\",\n  \"tls\": null }"
- name: null takes text
  input: "{ \"port\":  80, \"name\": \"\\u00e9\",\n  \"tls\": null }"
  member: "tls"
  edit: "on"
  saved: "{ \"port\":  80, \"name\": \"\\u00e9\",\n  \"tls\": \"on\" }"
  readsBack: "on\n"
- name: text is no number
  input: "{ \"port\":  80, \"name\": \"\\u00e9\",\n  \"tls\": null }"
  member: "port"
  edit: "eighty\n"
  refused: "double quotes"
- name: a file does not become a directory
  input: "{ \"port\":  80, \"name\": \"\\u00e9\",\n  \"tls\": null }"
  member: "port"
  edit: "[1]\n"
  refused: "object or an array"
- name: UTF-16 is saved as UTF-16
  inputBase64: "//57ACIAYQAiADoAIAAiAOkAIgB9AA=="
  member: "a"
  edit: "ü\n"
- name: windows-1252 is not written
  inputBase64: "eyJhIjogIukifQ=="
  member: "a"
  edit: "x\n"
  refused: "iconv"
