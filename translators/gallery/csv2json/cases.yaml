- name: objects named by the header
  input: "id,name\n1,Ada\n2,Bob\n"
  output: |
    [
    {"id":"1","name":"Ada"},
    {"id":"2","name":"Bob"}
    ]
- name: quotes, line ends and delimiters inside a field, as RFC 4180 has them
  input: "a,b\r\n\"x, \"\"y\"\"\r\nz\",\r\n"
  output: |
    [
    {"a":"x, \"y\"\r\nz","b":""}
    ]
- name: an empty input is an empty array
  input: ""
  output: "[\n]\n"
- name: a header alone is an empty array
  input: "a,b\n"
  output: "[\n]\n"
- name: a byte order mark is not part of the first name
  inputBase64: 77u/YQox
  output: "[\n{\"a\":\"1\"}\n]\n"
- name: arrays without a header, of any length
  with: { header: false }
  input: "1,2\n3\n"
  output: "[\n[\"1\",\"2\"],\n[\"3\"]\n]\n"
- name: numbers, true and false lose their quotes, and nothing else
  with: { types: true, header: false }
  input: "1,-2.50,1e9,007,+1,true,null,,123456789012345678901234567890\n"
  output: "[\n[1,-2.50,1e9,\"007\",\"+1\",true,\"null\",\"\",123456789012345678901234567890]\n]\n"
- name: another delimiter by its name
  with: { delimiter: tab }
  input: "a\tb\n1,5\t2\n"
  output: "[\n{\"a\":\"1,5\",\"b\":\"2\"}\n]\n"
- name: another delimiter as it is
  with: { delimiter: ";" }
  input: "a;b\n1,5;2\n"
  output: "[\n{\"a\":\"1,5\",\"b\":\"2\"}\n]\n"
- name: columns of one name keep all their values
  input: "a,a,a_2,a\n1,2,3,4\n"
  output: "[\n{\"a\":\"1\",\"a_2\":\"2\",\"a_2_2\":\"3\",\"a_3\":\"4\"}\n]\n"
- name: control characters are escaped, and bytes that are not of the encoding are replaced
  with: { header: false, encoding: utf-8 }
  inputBase64: IgEJXCIs/0H/Cg==
  output: "[\n[\"\\u0001\\t\\\\\",\"\uFFFDA\uFFFD\"]\n]\n"
- name: a row that is too short for its header is an error with its line
  input: "a,b\n1,2\n3\n"
  fails: true
  message: The row at line 3 has 1 fields and the header has 2; fill=true
- name: short rows are filled on request, also if no row is as long as the header
  with: { fill: true }
  input: "version,name,eol,esm\n4.10,Warty\n5.04,Hoary\n6.06,Dapper,2009\n"
  output: |
    [
    {"version":"4.10","name":"Warty","eol":"","esm":""},
    {"version":"5.04","name":"Hoary","eol":"","esm":""},
    {"version":"6.06","name":"Dapper","eol":"2009","esm":""}
    ]
- name: a delimiter of two characters is refused
  with: { delimiter: ab }
  input: ""
  fails: true
  message: one ASCII character
- name: semicolons, with decimal commas
  input: "Name;Umsatz\r\nMeier;1234,50\r\n"
  output: |
    [
    {"Name":"Meier","Umsatz":"1234,50"}
    ]
  quiet: true
- name: semicolons, with a comma in every line
  input: "Name;Umsatz, EUR\nMeier;1,5\n"
  output: |
    [
    {"Name":"Meier","Umsatz, EUR":"1,5"}
    ]
  message: "delimiter=comma may fit"
- name: commas, with a semicolon in every line
  with: { header: false }
  input: "1,a;b\n2,c;d\n"
  output: |
    [
    ["1","a;b"],
    ["2","c;d"]
    ]
  message: "delimiter=semicolon may fit"
- name: semicolons in quotes part nothing
  input: "a,\"b;c;d\"\n1,\"2;3;4\"\n"
  output: |
    [
    {"a":"1","b;c;d":"2;3;4"}
    ]
  quiet: true
- name: one column stays one
  input: "tags\na;b\nc;d\n"
  output: |
    [
    {"tags":"a;b"},
    {"tags":"c;d"}
    ]
  message: delimiter=semicolon may fit
- name: a sep= line names the delimiter
  input: "sep=:\r\na:b\r\n1:2\r\n"
  output: |
    [
    {"a":"1","b":"2"}
    ]
  quiet: true
- name: a sep= line is no header where the delimiter is given
  with: { delimiter: ";" }
  input: "sep=;\r\na;b\r\n1;2\r\n"
  output: |
    [
    {"a":"1","b":"2"}
    ]
  quiet: true
- name: Excel's Unicode text
  inputBase64: //5OAGEAbQBlAAkAUwB0AGEAZAB0AA0ACgBNAPwAbABsAGUAcgAJAEsA9gBsAG4ADQAKAA==
  output: |
    [
    {"Name":"Müller","Stadt":"Köln"}
    ]
  quiet: true
- name: UTF-16 without a mark
  inputBase64: AE4AYQBtAGUACQBTAHQAYQBkAHQADQAKAE0A/ABsAGwAZQByAAkASwD2AGwAbgANAAo=
  output: |
    [
    {"Name":"Müller","Stadt":"Köln"}
    ]
  message: "UTF-16BE"
- name: UTF-32
  inputBase64: //4AAE4AAABhAAAAbQAAAGUAAAAJAAAAUwAAAHQAAABhAAAAZAAAAHQAAAANAAAACgAAAE0AAAD8AAAAbAAAAGwAAABlAAAAcgAAAAkAAABLAAAA9gAAAGwAAABuAAAADQAAAAoAAAA=
  output: |
    [
    {"Name":"Müller","Stadt":"Köln"}
    ]
  quiet: true
- name: windows-1252
  inputBase64: TmFtZQlTdGFkdA0KTfxsbGVyCUv2bG4NCg==
  output: |
    [
    {"Name":"Müller","Stadt":"Köln"}
    ]
  message: "windows-1252"
- name: lines in two encodings
  inputBase64: YQqER3J135MKw6kK
  output: |
    [
    {"a":"„Gruß“"},
    {"a":"é"}
    ]
  message: "windows-1252"
- name: an encoding by its name
  with: { encoding: "cp1250" }
  inputBase64: YQqj82SfCg==
  output: |
    [
    {"a":"Łódź"}
    ]
  quiet: true
- name: an unknown encoding is refused
  with: { encoding: "klingon" }
  input: ""
  fails: true
  message: "Parameter encoding"
- name: a workbook is named
  inputBase64: UEsDBBQA
  fails: true
  message: ".xlsx"
- name: a title above the header
  input: "Sales 2026,,\n,,\nid,name,qty\n1,tea,5\n"
  output: |
    [
    {"id":"1","name":"tea","qty":"5"}
    ]
  message: "Line 3 was taken for the header"
- name: skip=0 keeps a title
  with: { skip: 0 }
  input: "T,\na,b\n1,2\n"
  output: |
    [
    {"T":"a","":"b"},
    {"T":"1","":"2"}
    ]
  message: "empty names"
- name: lines that are skipped may hold anything
  with: { skip: 2 }
  input: "\"x\r\n\r\na;b\r\n1;2\r\n"
  output: |
    [
    {"a":"1","b":"2"}
    ]
  quiet: true
- name: an unnamed first column is no title
  input: ",v\nx,y\nz,1\n"
  output: |
    [
    {"":"x","v":"y"},
    {"":"z","v":"1"}
    ]
  message: "empty names"
- name: an open quote is an error with its line
  input: "id,note\n1,\"not closed\n2,b\n"
  fails: true
  message: "quote at line 2 is never closed"
- name: a later quote does not close an open one
  input: "id,note\n1,\"not closed\n2,\"b\"\n"
  fails: true
  message: "quote at line 2 is never closed"
- name: quotes as ordinary characters
  with: { quotes: false }
  input: "a\tb\n\"1\t2\n"
  output: |
    [
    {"a":"\"1","b":"2"}
    ]
  quiet: true
- name: lines are counted with CRLF
  input: "name,qty\r\ntea,1\r\njam,2\r\nbun\r\n"
  fails: true
  message: "row at line 4"
- name: lines are counted with CR, in quotes, and when empty
  input: "a,b\r\"x\ry\",1\r\rbun\r"
  fails: true
  message: "row at line 5"
- name: TRUE is true, and postcodes stay text
  with: { types: true }
  input: "zip,ok,n\n10115,TRUE,1\n01067,False,0\n"
  output: |
    [
    {"zip":"10115","ok":true,"n":1},
    {"zip":"01067","ok":false,"n":0}
    ]
  quiet: true
- name: decimal commas
  with: { types: true }
  input: "a;b;c\n1.234;7,25;1.2.2026\n"
  output: |
    [
    {"a":1234,"b":7.25,"c":"1.2.2026"}
    ]
  message: "decimal comma"
- name: a point that may part thousands fails
  with: { types: true }
  input: "a;b\n1.234;2\n"
  fails: true
  message: "decimal=comma"
- name: a repeated header is left out
  input: "a,b\n1,2\n\uFEFFa,b\n1,2\n"
  output: |
    [
    {"a":"1","b":"2"},
    {"a":"1","b":"2"}
    ]
  message: "Line 3 repeats"
- name: a repeated header can be kept
  with: { repeats: true }
  input: "a,b\na,b\n"
  output: |
    [
    {"a":"a","b":"b"}
    ]
  quiet: true
- name: blanks, empty rows and empty columns can be dropped
  with: { tidy: true }
  input: "a , b,,\n1, \"2\",,\n,,,\n"
  output: |
    [
    {"a":"1","b":"2"}
    ]
  quiet: true
- name: Ctrl-Z ends a file of DOS
  input: "a,b\r\n1,2\r\n\u001a"
  output: |
    [
    {"a":"1","b":"2"}
    ]
  quiet: true
- name: text among numbers is noted
  with: { types: true, header: false }
  input: "1\nn/a\n3\n"
  output: "[\n[1],\n[\"n/a\"],\n[3]\n]\n"
  message: Line 2 has a field that stays text
- name: a header is no title for commas in the rows
  input: "a;b\nx;Doe, Jo\ny;1,5\n"
  output: |
    [
    {"a":"x","b":"Doe, Jo"},
    {"a":"y","b":"1,5"}
    ]
- name: a column has one type
  with: { types: true }
  input: "part,name,sum\n12E3,True,\"1,234.50\"\nA7,Li,(2)\nB8,Wu,3\n"
  output: "[\n{\"part\":\"12E3\",\"name\":\"True\",\"sum\":1234.50},\n{\"part\":\"A7\",\"name\":\"Li\",\"sum\":-2},\n{\"part\":\"B8\",\"name\":\"Wu\",\"sum\":3}\n]\n"
  message: "Amounts"
- name: the guard before a formula is removed
  input: "a\n'=1\n"
  output: "[\n{\"a\":\"=1\"}\n]\n"
- name: the guard can be kept
  with: { unguard: false }
  input: "a\n'=1\n"
  output: "[\n{\"a\":\"'=1\"}\n]\n"
- name: a file from a Russian Windows needs no parameter
  inputBase64: yOz/O8Pu8O7kDQrI4uDt7uI7zO7x6uLgDQo=
  output: "[\n{\"Имя\":\"Иванов\",\"Город\":\"Москва\"}\n]\n"
  message: windows-1251
- name: one bad byte leaves the rest of a file in UTF-8
  inputBase64: YQrQnNC+0YHQutCy0LAK0IHQtiDpCg==
  output: "[\n{\"a\":\"Москва\"},\n{\"a\":\"Ёж é\"}\n]\n"
- name: with tabs, two stray quotes do not swallow the rows between them
  input: "n\titem\n1\t\"Nordic\n2\tchair\n3\t27\"\n"
  fails: true
  message: quotes=false reads them as rows
- name: quotes=true settles that they are one field
  with: { quotes: true }
  input: "n\titem\n1\t\"a\n2\tb\"\n"
  output: "[\n{\"n\":\"1\",\"item\":\"a\\n2\\tb\"}\n]\n"
- name: with commas, such a field is valid CSV
  input: "n,item\n1,\"a\n2,b\"\n"
  output: "[\n{\"n\":\"1\",\"item\":\"a\\n2,b\"}\n]\n"
- name: quotes that do not enclose the whole field are a part of it
  input: "n,item\n1,\"Nordic\" shelf\n"
  output: "[\n{\"n\":\"1\",\"item\":\"\\\"Nordic\\\" shelf\"}\n]\n"
- name: of two delimiters that fit equally, none is guessed
  input: "a;b|c\nx;y|z,w,v\n"
  fails: true
  message: Two delimiters fit
- name: an empty line in a single column may be a cell
  input: "a\nx\n\ny\n"
  fails: true
  message: tidy=true
- name: an amount whose mark nothing explains is not guessed
  with: { types: true }
  input: "a;b\nx;1.234\n"
  fails: true
  message: decimal=point or decimal=comma
