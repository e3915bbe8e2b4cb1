- name: a file for each table and view
  inputFile: testdata/shop.db
  members:
    orders.csv: "id,who,price,logo\n1,\"Ada L\",12.5,00FF\n2,=1+1,,\"\"\n"
    dear.csv: "id\n1\n"
    ..%2Fempty.csv: "a\n"
- name: the guard keeps formulas text
  with: { guard: true }
  inputFile: testdata/shop.db
  member: orders.csv
  output: "id,who,price,logo\n1,\"Ada L\",12.5,00FF\n2,\"'=1+1\",,\"\"\n"
- name: commits in the write-ahead log count, and its open transaction does not
  inputFile: testdata/wal.db
  companions: { -wal: testdata/wal.db-wal }
  members: { t.csv: "a\ncommitted\n", u.csv: "a\n" }
- name: a hot journal is rolled back
  inputFile: testdata/hot.db
  companions: { -journal: testdata/hot.db-journal }
  members: { t.csv: "a\ncommitted\n", u.csv: "a\n" }
- name: an empty file is an empty database
  input: ""
  members: {}
- name: a database that is cut off is refused
  inputFile: testdata/cut.db
  fails: true
  message: cut off or damaged
- name: other bytes are refused
  input: "id,who\n1,Ada\n"
  fails: true
  message: no SQLite database, or is encrypted
