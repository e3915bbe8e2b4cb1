- name: the columns are those of all rows
  input: '[{"b": 1.50, "a": "x,y"}, {"a": "say \"hi\"\nnow", "c": null, "d": true}]'
  output: "b,a,c,d\n1.50,\"x,y\",,\n,\"say \"\"hi\"\"\nnow\",,true\n"
  quiet: true
- name: JSON Lines, with nested objects and long numbers
  input: "{\"id\": 12345678901234567890123, \"at\": {\"city\": \"Köln\"}, \"tags\": [1, 2]}\n{\"id\": 2}\n"
  output: "id,at.city,tags\n12345678901234567890123,Köln,\"[1,2]\"\n2,,\n"
- name: no cell and no name becomes a formula
  input: '[{"=a": "=1+1"}, {"=a": "+1"}, {"=a": "-1+1"}, {"=a": "@SUM(1)"}, {"=a": " =1"}, {"=a": "\t1"}, {"=a": "＝1"}, {"=a": "x;=1"}]'
  output: "'=a\n'=1+1\n'+1\n'-1+1\n'@SUM(1)\n' =1\n\"'\t1\"\n'＝1\n\"x;=1\"\n"
- name: negative numbers stay numbers
  input: '[{"a": -5, "b": "-1.5"}]'
  output: "a,b\n-5,-1.5\n"
- name: arrays are rows without a header
  with: { delimiter: semicolon, bom: true }
  input: '[["a", "b"], [1]]'
  output: "\uFEFFa;b\n1;\n"
- name: a row of one empty cell is no empty line
  input: '["a", null]'
  output: "value\na\n\"\"\n"
- name: nested objects may stay JSON
  with: { flatten: false, header: false }
  input: '{"a": {"b": 1}, "a.b": 2}'
  output: "\"{\"\"b\"\":1}\",2\n"
- name: two fields for one column are refused
  input: '{"a": {"b": 1}, "a.b": 2}'
  fails: true
  message: flatten=false
- name: an empty array gives nothing
  input: "[]"
  output: ""
- name: a mistake has its place and cause
  input: "[\n {\"a\": 1},\n]"
  fails: true
  message: "line 3, column 1: trailing comma"
