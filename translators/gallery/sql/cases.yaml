- name: numbers in CSV are numbers, and an empty field is NULL
  with: { query: "select city, count(n) as n, avg(n) as mean from input group by 1 order by max(n) desc" }
  input: "city,n\nOslo,9\nRome,10\nRome,\nRome,15\n"
  output: "city,n,mean\nRome,2,12.5\nOslo,1,9.0\n"
  quiet: true
- name: codes keep their zeros, and decimal commas are read
  input: "zip;price\r\n01067;1.234,5\r\n10115;0,1\r\n"
  output: "zip,price\n01067,1234.5\n10115,0.1\n"
- name: later JSON rows bring columns, and nested values can be queried
  with: { query: "select id, at ->> 'city' as city, ok from input", to: json }
  input: "{\"id\": 12345678901234567890123}\n{\"at\": {\"city\": \"Köln\"}, \"ok\": true, \"id\": 0.1}\n"
  output: |
    [
    {"id":"12345678901234567890123","city":null,"ok":null},
    {"id":0.1,"city":"Köln","ok":1}
    ]
- name: no digit is lost
  with: { query: "select 0.1 + 0.2 as a, 1e100 as b, x'00ff' as c, sqrt(4) as d, '' as e" }
  input: "a\n"
  output: "a,b,c,d,e\n0.30000000000000004,1.0e+100,00FF,2.0,\"\"\n"
- name: names are never SQL, and may differ in case only
  input: "a,A,\"x\"\");drop\"\n1,2,3\n"
  output: "a,A_2,\"x\"\");drop\"\n1,2,3\n"
- name: no cell becomes a formula
  input: "a,b\n=1+1,-2\n"
  output: "a,b\n\"'=1+1\",-2\n"
- name: the guard can be turned off
  with: { guard: false }
  input: "a,b\n=1+1,-2\n"
  output: "a,b\n=1+1,-2\n"
- name: several statements
  with: { query: "delete from input where a = 1; select count(*) as n from input1" }
  input: "a\n1\n2\n"
  output: "n\n1\n"
- name: a mistyped column is an error that names the others
  with: { query: 'select "nmae" from input' }
  input: "name,age\nAda,36\n"
  fails: true
  message: the input has "name", "age"
- name: there is no clock
  with: { query: "select date('now') is null as unknown" }
  input: "a\n"
  output: "unknown\n1\n"
  message: no clock
- name: there are no files
  with: { query: "attach 'other.db' as other" }
  input: "a\n"
  fails: true
  message: unable to open
- name: blanks after commas belong to no name and no number
  with: { query: select b + 1 as c from input }
  input: "a, b\n1, 2\n"
  output: "c\n3\n"
