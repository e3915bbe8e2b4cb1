- name: numbers in CSV are numbers, and an empty field is NULL
  with: { query: "select city, count(n) as n, avg(n) as mean from input group by 1 order by max(n) desc" }
  input: "city,n\nOslo,9\nRome,10\nRome,\nRome,15\n"
  output: "city,n,mean\nRome,2,12.5\nOslo,1,9.0\n"
  quiet: true
- name: codes keep their zeros, and decimal commas are read
  with: { query: "select zip, price + 0 as price from input" }
  input: "zip;price\r\n01067;1.234,5\r\n10115;0,1\r\n"
  output: "zip,price\n01067,1234.5\n10115,0.1\n"
- name: later JSON rows bring columns, and nested values can be queried
  with: { query: "select id, at ->> 'city' as city, ok from input", to: json }
  input: "{\"id\": 12345678901234567890123}\n{\"at\": {\"city\": \"Köln\"}, \"ok\": true, \"id\": 0.1}\n"
  output: |
    [
    {"id":"12345678901234567890123","city":null,"ok":null},
    {"id":0.1,"city":"Köln","ok":true}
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
- name: there is a clock
  with: { query: "select date('now') >= '1970' as known" }
  input: "a\n"
  output: "known\n1\n"
- name: there are no files
  with: { query: "attach 'other.db' as other" }
  input: "a\n"
  fails: true
  message: unable to open
- name: blanks after commas belong to no name and no number
  with: { query: select b + 1 as c from input }
  input: "a, b\n1, 2\n"
  output: "c\n3\n"
- name: amounts are added as people mean them
  with: { query: "select sum(a) a, sum(b) b, sum(c) c, sum(d) d from input" }
  input: "a,b,c,d\n\"1,234.50\",$12.50,\"1.000,5 €\",1 200\n10.00,($2.00),-3 €,50-\n"
  output: "a,b,c,d\n1244.5,10.5,997.5,1150\n"
  message: "1,234.50 as 1234.50"
- name: selected cells keep their text
  with: { query: "select * from input" }
  input: "v,part,long,id,ok\n1.10,12E3,1234567890123456.78,89014103211118510720,TRUE\n1.1,45E1,2,5,false\n"
  output: "v,part,long,id,ok\n1.10,12E3,1234567890123456.78,89014103211118510720,TRUE\n1.1,45E1,2,5,false\n"
  quiet: true
- name: they keep it beside a computation, and through a subquery
  with: { query: "select p, p / 4 as q from (select * from input where p > 9) order by p desc" }
  input: "p\n9.50\n10\n2.00\n"
  output: "p,q\n10,2.5\n9.50,2.375\n"
  quiet: true
- name: a version is found by its text
  with: { query: "select n, v from input where v = '1.10'" }
  input: "n,v\na,1.1\nb,1.10\nc,10.0\nd,9\n"
  output: "n,v\nb,1.10\n"
  quiet: true
- name: a number in two spellings sorts as a number, with a note
  with: { query: "select v from input where v < 20 order by v desc, n" }
  input: "n,v\na,1.1\nb,1.10\nc,10.0\nd,9\n"
  output: "v\n10.0\n9\n1.1\n1.10\n"
  message: "count as the same number"
- name: it also stays a number for aggregates
  with: { query: "select n from input group by n having max(v) > 9" }
  input: "n,v\na,1.1\nb,1.10\nc,10.0\nd,9\n"
  output: "n\nc\n"
  message: "count as the same number"
- name: functions of texts get the text
  with: { query: "select sum(substr(p, 2)) s, max('v' || v) v from input" }
  input: "p,v\n$12.50,1.20\n$1.00,1.10\n"
  output: "s,v\n13.5,v1.20\n"
  message: "Amounts"
- name: a column that is used both ways is noted
  with: { query: "select v || '' a, v + 1 b from input" }
  input: "v\n1.50\n"
  output: "a,b\n1.5,2.5\n"
  message: "1.50 may lose its form"
- name: the type of a column holds in comparisons
  with: { query: "select n from input where zip = 10115 and n = '2' and ok = 'true'" }
  input: "zip,n,ok\n01067,1,true\n10115,2,true\n"
  output: "n\n2\n"
  message: "\"zip\" is text"
- name: and in joins
  with: { query: "select count(*) n from input a join input b on a.id = b.ref" }
  input: "id,ref\n1,2\n2,x\n3,y\n"
  output: "n\n1\n"
  message: "\"ref\" is text"
- name: a sum of texts is refused, also by an alias
  with: { query: "select sum(x) s from (select w as x from input)" }
  input: "w\n2 kg\n500 g\n"
  fails: true
  message: "\"2 kg\""
- name: two currencies are no numbers
  with: { query: "select count(*) n from input" }
  input: "p\n$1\n€2\n"
  output: "n\n2\n"
  message: "in $ and in €"
- name: a text among numbers is named
  with: { query: "select count(*) n from input" }
  input: "p\n1\ntbd\n"
  output: "n\n2\n"
  message: "\"tbd\" in \"p\""
- name: strings of JSON have the same rule, and stay strings
  with: { query: "select n from input where n > 9", to: "json" }
  input: "[{\"n\":\"10\"},{\"n\":\"8\"}]"
  output: "[\n{\"n\":\"10\"}\n]\n"
  quiet: true
- name: an empty object is a row, and a repeated key is noted
  with: { query: "select count(*) n from input" }
  input: "[{},{\"a\":1,\"a\":2}]"
  output: "n\n2\n"
  message: "key twice"
- name: an empty row that is left out is noted
  with: { query: "select count(*) n from input" }
  input: "a,b\n1,2\n,\n"
  output: "n\n1\n"
  message: "Line 3 has only empty"
- name: so is an empty line of a single column
  with: { query: "select count(*) n from input" }
  input: "a\n1\n\n2\n"
  output: "n\n2\n"
  message: "Line 3 is empty"
- name: so is a first row of data
  with: { query: "select count(*) n from input" }
  input: "ada,36\nbob,40\n"
  output: "n\n1\n"
  message: "looks like data"
- name: a row of totals is noted
  with: { query: select sum(n) s from input }
  input: "item,n\na,1\nb,2\nTotal,3\n"
  output: "s\n6\n"
  message: called "Total"
- name: a string is read as the cells of its column are
  with: { query: "select p x from input where ok in ('true') and x > '$9'" }
  input: "p,ok\n$10.00,TRUE\n$8.00,TRUE\n$20.00,FALSE\n"
  output: "x\n$10.00\n"
- name: a code beside the sorted column gets no note
  with: { query: "select n, zip from input order by 1" }
  input: "n,zip\n1,01067\n"
  output: "n,zip\n1,01067\n"
  quiet: true
- name: a point for thousands does not reach the result
  with: { query: "select v from input limit 1" }
  input: "k;v\na;1.234\nb;2,5\n"
  output: "v\n1234\n"
- name: tabs do not settle the decimal mark
  with: { query: "select sum(v) s from input" }
  input: "k\tv\na\t1.250\nb\t12\n"
  output: "s\n13.25\n"
  message: "1.250 as 1.250 (with decimals, not thousands)"
- name: the note shows the cell that has two readings
  with: { query: "select sum(v) s from input" }
  input: "k,v\na,1.234\nb,\"2,5\"\n"
  output: "s\n1236.5\n"
  message: "1.234 as 1234"
- name: one column with decimal commas gets advice
  input: "v\n1,5\n2,5\n"
  fails: true
  message: delimiter=semicolon
- name: the advice for one column works
  with: { query: "select sum(v) s from input", delimiter: semicolon }
  input: "v\n1,5\n2,5\n"
  output: "s\n4.0\n"
- name: semicolons mean a decimal comma
  with: { query: "select sum(kg) kg, sum(price) price from input" }
  input: "kg;price\n1,250;1.200 €\n2,500;30 €\n"
  output: "kg,price\n3.75,1230\n"
  message: "1,250 as 1.250"
- name: a string of JSON with two readings is noted
  with: { query: "select sum(v) s from input" }
  input: '[{"v": "1.250"}]'
  output: "s\n1.25\n"
  message: "1.250 as 1.250"
- name: the dash of Excel's accounting format is zero
  with: { query: "select max(a) + 0 a, avg(b) b from input" }
  input: "a;b\n $-   ; -   € \n $4 ; 3 € \n"
  output: "a,b\n4,1.5\n"
  message: Amounts
- name: a column gets decimal points if the next stage could misread its commas
  input: "kg;price;fee\n1,250;1.200 €;2,50\n2,5;3,50 €;1,00\n"
  output: "kg,price,fee\n1.250,\"1200 €\",\"2,50\"\n2.5,\"3.50 €\",\"1,00\"\n"
- name: an earlier stage's guard is no part of the value, and the output is guarded again
  with: { query: "select a, length(a) n from input" }
  input: "a\n'=1\n''=1\n'x\n"
  output: "a,n\n\"'=1\",2\n\"''=1\",3\n\"'x\",2\n"
- name: a placeholder does not count in an average
  with: { query: "select avg(n) a from input" }
  input: "n\n1\nNA\n3\n"
  output: "a\n2.0\n"
- name: dates are read as people write them
  with: { query: "select distinct date(d) d from input" }
  input: "d\n15.01.2025\n15.1.25\n\"Jan 15th, 2025\"\n15-Jan-25\n15. Januar 2025\n1/15/2025\n2025/1/15\n20250115\n"
  output: "d\n2025-01-15\n"
- name: and times as logs write them
  with: { query: "select distinct datetime(d) d from input" }
  input: "d\n2025-01-15T14:00:00+0100\n2025-01-15 13:00:00+00\n\"2025-01-15 13:00:00,123\"\n15/Jan/2025:08:00:00 -0500\n\"Wed, 15 Jan 2025 13:00:00 GMT\"\nWed Jan 15 13:00:00 UTC 2025\n1/15/2025 1:00 PM\n"
  output: "d\n\"2025-01-15 13:00:00\"\n"
- name: a column shows the order of its dates
  with: { query: "select date(d) d from input" }
  input: "d\n01/02/2025\n13/02/2025\n"
  output: "d\n2025-02-01\n2025-02-13\n"
- name: a date with two readings is an error
  with: { query: "select date(d) d from input" }
  input: "d\n01/02/2025\n"
  fails: true
  message: "dates=dmy"
- name: also when it is sorted
  with: { query: "select * from input order by d" }
  input: "d\n01/02/2025\n"
  fails: true
  message: "dates=dmy"
- name: a time beyond midnight is named, and not taken for NULL
  with: { query: "select datetime(d) from input" }
  input: "d\n15.01.2025 24:30\n"
  fails: true
  message: "cannot be read as a date"
- name: a malformed fraction of a second is named, and not taken for NULL
  with: { query: "select datetime(d) from input" }
  input: "d\n15.01.2025 10:00:00.5.5\n"
  fails: true
  message: "cannot be read as a date"
- name: the parameter dates settles it
  with: { query: "select date(d) d from input", dates: "mdy" }
  input: "d\n01/02/2025\n"
  output: "d\n2025-01-02\n"
- name: written dates compare by date, and keep their text
  with: { query: "select d from input where d >= '2025-01-01' order by d" }
  input: "d\n01.02.2025\n31.12.2024\n15.01.2025\n"
  output: "d\n15.01.2025\n01.02.2025\n"
- name: a text that is no date is named
  with: { query: "select date(d) d from input" }
  input: "d\n31.02.2025\n"
  fails: true
  message: "\"31.02.2025\" cannot be read"
- name: a query can look for bad dates
  with: { query: "select d from input where date(d) is null" }
  input: "d\n2025-01-15\nsoon\n"
  output: "d\nsoon\n"
  message: "gives NULL"
- name: a spreadsheet's number for a date is refused
  with: { query: "select date(d) d from input" }
  input: "d\n45672\n"
  fails: true
  message: "1899-12-30"
- name: the advice for numbers works
  with: { query: "select date('1899-12-30', d || ' days') d, date(s, 'unixepoch') s from input" }
  input: "d,s\n45672,1736935200\n"
  output: "d,s\n2025-01-15,2025-01-15\n"
- name: a cast to a date is refused
  with: { query: "select cast(d as date) from input" }
  input: "d\n2025-01-15\n"
  fails: true
  message: "write date(COLUMN)"
- name: a stream has no file name
  with: { filename: true }
  input: "a\n1\n"
  fails: true
  message: "no file names"
- name: Parquet is recognised
  input: "PAR1\u0015\u0000\u0015\n"
  fails: true
  message: "a Parquet file"
- name: an empty text from an earlier stage becomes NULL with a note
  with: { query: "select count(b) n from input" }
  input: "a,b\n1,x\n2,\"\"\n"
  output: "n\n1\n"
  message: "at line 3 is NULL"
- name: an empty text in JSON is kept
  quiet: true
  with: { query: "select count(b) n from input" }
  input: '[{"b":"x"},{"b":""},{"b":null}]'
  output: "n\n2\n"
- name: a file that quotes every field has no empty texts
  quiet: true
  with: { query: "select count(b) n from input" }
  input: "\"a\",\"b\"\n\"1\",\"x\"\n\"2\",\"\"\n"
  output: "n\n1\n"
- name: dates keep their order without their blanks
  with: { query: "select max(trim(d)) m from input" }
  input: "d\n31.12.2024\n15.01.2025\n"
  output: "m\n15.01.2025\n"
- name: a word among written dates fails
  with: { query: "select count(*) n from input where d > '2026-01-01'" }
  input: "d\n31.12.2024\n15.01.2025\nsoon\n"
  fails: true
  message: "is not a date"
- name: a word among ISO dates fails
  with: { query: "select max(d) m from input" }
  input: "d\n2024-12-31\n2025-01-15\nsoon\n"
  fails: true
  message: "is not a date"
- name: the advice for expressions and words works
  quiet: true
  with: { query: "select max(trim(date(d))) a, max(date(nullif(d, 'n/a'))) b from input" }
  input: "d\n31.12.2024\n15.01.2025\nn/a\n"
  output: "a,b\n2025-01-15,2025-01-15\n"
- name: a German weekday is read
  quiet: true
  with: { query: "select k from input where d between '2025-01-01' and '2025-01-31'" }
  input: "k;d\na;31.12.2024\nb;Mo., 6. Jan. 2025\n"
  output: "k\nb\n"
- name: the latest date is compared as a date
  with:
    query: "select k from input group by k having max(d)>'2025-01-01'"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  output: "k\nb\n"
- name: and sorted as one, by its position
  with:
    query: "select k,max(d) m from input group by k order by 2"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  output: "k,m\na,31.12.2024\nb,15.01.2025\n"
- name: or by its alias
  with:
    query: "select max(d) m from input group by k order by m"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  output: "m\n31.12.2024\n15.01.2025\n"
- name: a pattern over written dates fails
  with:
    query: "select count(*) n from input where d like '2025-01%'"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  fails: true
  message: "write date(\"d\") there"
- name: subtracting written dates fails
  with:
    query: "select round(min(d)-max(d)) n from input"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  fails: true
  message: "julianday(\"d\")"
- name: a use of dates that is not known to be right gets a note
  with:
    query: "select cast(e as integer) n from (select d e from input)"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  output: "n\n31\n15\n"
  message: "write date(\"d\") there"
- name: a written date in the query fails
  with:
    query: "select k from input where date(d)>='01.01.2025'"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  fails: true
  message: "write it as YYYY-MM-DD"
- name: the advice for comparisons and patterns works
  quiet: true
  with:
    query: "select k from input where date(d) like '2025-01%' group by k having max(date(d))>'2025-01-01'"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  output: "k\nb\n"
- name: the advice for counting days works
  quiet: true
  with:
    query: "select max(julianday(d))-julianday(min(d)) n from input"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  output: "n\n15.0\n"
- name: showing the latest date needs no note
  quiet: true
  with:
    query: "select count(d) n, max(d) m from input where d is not null order by 1"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  output: "n,m\n2,15.01.2025\n"
- name: comparing the column itself needs no note
  quiet: true
  with:
    query: "select d from input where d between '01.01.2025' and '31.01.2025' and d not in ('02.01.2025') order by d desc"
  input: "k;d\na;31.12.2024\nb;15.01.2025\n"
  output: "d\n15.01.2025\n"
- name: a bound that is no date fails
  with: { query: "select count(*) n from input where d >= '01.2025'" }
  input: "d\n31.12.2024\n15.01.2025\n"
  fails: true
  message: "in the query is not a date"
- name: a number of eight digits in the query needs no note
  quiet: true
  with: { query: "select id from input where id = '20250115'" }
  input: "id\n20250115\n7\n"
  output: "id\n20250115\n"
- name: a date that is too long to be read fails
  with: { query: "select count(*) n from input where d > '2025-01-01'" }
  input: "k;d\na;Wednesday, 25th of September 2024 at 10:15:30.123456789 GMT+01:00\n"
  fails: true
  message: has dates of more than 64 bytes
- name: a date that cannot be read is not compared by its spelling
  with: { query: "select id from input where '2030-01-01' > due" }
  input: "id;due\n1;25 décembre 2020\n2;15 février 2099\n"
  fails: true
  message: is compared with a date
- name: nor is a number
  with: { query: "select id from input where due < date('2030-01-01')" }
  input: "id,due\n1,20200105\n2,20990215\n"
  fails: true
  message: is compared with a date
- name: the earliest written date is compared with date()
  with: { query: "select id from input group by id having min(due) < date('2030-01-01')" }
  input: "id;due\n1;25.12.2020\n2;15.02.2099\n"
  output: "id\n1\n"
- name: and so is the earliest result of date()
  with: { query: "select id from input group by id having min(date(due)) < date('2030-01-01')" }
  input: "id;due\n1;25.12.2020\n2;15.02.2099\n"
  output: "id\n1\n"
- name: a text is not ranked among numbers
  with: { query: "select id from input where a > 500" }
  input: "id;a\n1;1234 TL\n2;90 TL\n"
  fails: true
  message: cast("a" as real)
- name: but a subquery may clean it, and keep its name
  with: { query: "select sum(a) s from (select cast(a as real) as a from input) where a > 500" }
  input: "id;a\n1;1234 TL\n2;90 TL\n"
  output: "s\n1234.0\n"
  message: is text
- name: the greatest of amounts with a unit is refused
  with: { query: "select max(a) from input" }
  input: "id,a\n1,\"1,234円\"\n2,900円\n"
  fails: true
  message: "cast(replace(\"a\", ',', '') as real)"
- name: and so is their order
  with: { query: "select * from input order by 2 desc" }
  input: "id;a\n1;1.234,50 TL\n2;90,00 TL\n"
  fails: true
  message: "cast(replace(replace(\"a\", '.', ''), ',', '.') as real)"
- name: also in a window
  with: { query: "select rank() over (order by a) from input" }
  input: "id,a\n1,5%\n2,10%\n"
  fails: true
  message: would not be ranked
- name: and their comparison with each other
  with: { query: "select id from input where a > b" }
  input: "id,a,b\n1,5 kg,10 kg\n2,20 kg,3 kg\n"
  fails: true
  message: would not be ranked
- name: the remedy may keep the column's name
  with: { query: "select cast(replace(a, ',', '') as real) as a from input order by a" }
  input: "id,a\n1,\"1,234円\"\n2,900円\n"
  output: "a\n900.0\n1234.0\n"
- name: addresses, seats, versions and codes are sorted as text, beside amounts that are only shown
  with: { query: "select * from input order by 1, seat, version, zip, ticket, cast(share as text)" }
  input: "street,seat,version,zip,ticket,share\n9 Elm St,9B,1.9.0,01067,#9,5%\n12 Main St,12A,1.10.2,10115,#12,10%\n"
  output: "street,seat,version,zip,ticket,share\n\"12 Main St\",12A,1.10.2,10115,#12,10%\n\"9 Elm St\",9B,1.9.0,01067,#9,5%\n"
- name: a column that only a natural join matches on is loaded
  with: { query: "select count(*) n from input a natural join input b" }
  input: "k,v\np,1\nq,2\n"
  output: "n\n2\n"
- name: and one that only using names, as a string
  with: { query: "select count(*) n from input a join input b using ('k')" }
  input: "k,v\np,1\nq,2\n"
  output: "n\n2\n"
- name: and one that a string names
  with: { query: "select input.'k' as x from input" }
  input: "k,v\np,1\nq,2\n"
  output: "x\np\nq\n"
- name: and those that a table after in stands for
  with: { query: "select ('p', 1) in input as x" }
  input: "k,v\np,1\nq,2\n"
  output: "x\n1\n"
- name: and those that a later statement reads
  with: { query: "alter table input rename column 'k' to z; select z from input" }
  input: "k,v\np,1\nq,2\n"
  output: "z\np\nq\n"
- name: the schema has the types of columns that are not read
  with: { query: "select type from pragma_table_info('input')" }
  input: "k,v\np,1\nq,2\n"
  output: "type\nTEXT\nINTEGER\n"
- name: rows are counted without any column
  with: { query: "select count(*) n, max(rowid) m from INPUT" }
  input: "k,v\np,1\nq,2\n"
  output: "n,m\n2,2\n"
- name: one amount with a unit among numbers is not ranked
  with: { query: "select a from input order by a" }
  input: "id,a\n1,900\n2,12 kg\n3,50\n"
  fails: true
  message: would not be ranked
- name: a placeholder is not the greatest number
  with: { query: "select max(a) from input" }
  input: "id,a\n1,900\n2,n/a\n3,50\n"
  output: "max(a)\n900\n"
- name: postcodes and sizes are no amounts
  with: { query: "select * from input order by size, code" }
  input: "code,size\n9711 LM,M\n1012 AB,XL\n3011 AD,3XL\n2511 CV,2XL\n"
  output: "code,size\n\"2511 CV\",2XL\n\"3011 AD\",3XL\n\"9711 LM\",M\n\"1012 AB\",XL\n"
- name: house numbers are sorted as text
  with: { query: "select * from input order by c" }
  input: "c\n12\n12a\n7\n"
  output: "c\n12\n12a\n7\n"
- name: and so are versions
  with: { query: "select * from input order by c" }
  input: "c\n4.10\n6.06 LTS\n6.10\n10.10\n"
  output: "c\n10.10\n4.10\n\"6.06 LTS\"\n6.10\n"
- name: amounts in several known units are not ranked
  with: { query: "select * from input order by c" }
  input: "c\n2 kg\n500 g\n"
  fails: true
  message: would not be ranked
- name: long ZIP codes are compared as text
  with: { query: "select * from input where zip < '70000'" }
  input: "zip\n90210\n10001\n60614-1234\n"
  output: "zip\n10001\n60614-1234\n"
- name: a word is not ranked above a number in quotes
  with: { query: "select * from input where p > '40'" }
  input: "p\n38\nask\n42\n"
  fails: true
  message: nullif("p", 'ask')
- name: a placeholder does not lead a top list
  with: { query: "select i from input order by p desc limit 1" }
  input: "i,p\na,38\nb,n/a\nc,42\n"
  output: "i\nc\n"
- name: nor with nullif, and the least number needs no help
  with: {
    query: "select i from input order by nullif(p, 'n/a') desc limit 1; select i from input order by q limit 1",
  }
  input: "i,p,q\na,38,9\nb,n/a,n/a\nc,42,10\n"
  output: "i\nc\ni\na\n"
- name: codes are not compared with a number if their spelling would decide
  with: { query: "select * from input where m > 9" }
  input: "m\n08\n10\n9\n"
  fails: true
  message: cast("m" as real)
- name: which a cast mends, and codes of the number's length need none
  with: { query: "select m from input where cast(m as real) > 9 and zip between 10000 and 20000" }
  input: "m,zip\n08,01067\n10,10115\n9,10117\n"
  output: "m\n10\n"
- name: times are ranked by the clock
  with: { query: "select max(t) from input" }
  input: "t\n9:05\n10:30\n14:00\n"
  output: "max(t)\n14:00\n"
- name: and so are those with AM and PM
  with: { query: "select * from input order by t" }
  input: "t\n9:00 AM\n1:00 PM\n"
  output: "t\n\"9:00 AM\"\n\"1:00 PM\"\n"
- name: and a time in the query
  with: { query: "select * from input where t > '9:30'" }
  input: "t\n09:05\n10:30\n"
  output: "t\n10:30\n"
- name: time() reads them too
  quiet: true
  with: { query: "select max(time(a)) a, max(time(b)) b, max(c) c from input" }
  input: "a,b,c\n9:05,9:00 AM,09:05\n14:00,1:00 PM,14:00\n"
  output: "a,b,c\n14:00:00,13:00:00,14:00\n"
- name: more rows than fit SQLite's cache keep their order in a sort, and survive a rollback
  quiet: true
  with:
    query: >-
      create temp table t as with recursive n(i) as (select 1 union all select i + 1 from n where i <
      30000) select i, i % 7 k, printf('%100d', i) pad from n; begin; delete from t where k = 3; rollback;
      select count(*) n, sum(i > before) kept, count(distinct pad) pads from (select i, pad, lag(i, 1, 0)
      over (order by k) before from t)
  input: "a\n1\n"
  output: "n,kept,pads\n30000,29994,30000\n"
- name: names are no amounts because one begins with a digit
  quiet: true
  with: { query: "select count(distinct name) n, max(name) last from input where name > '1'" }
  input: "name\n3COM\nCisco\nIntel\n"
  output: "n,last\n3,Intel\n"
- name: tidy=false keeps the blanks around a text
  with: { query: "select count(distinct name) n from input", tidy: false }
  input: "name,id\nCisco,1\nCisco ,2\n"
  output: "n\n2\n"
- name: a column of ISO dates joins one of written dates, from either side
  quiet: true
  with: { query: "select count(*) n from input x join input y on x.a = y.b" }
  input: "a,b\n2025-01-15,16.01.2025\n2025-01-16,15.01.2025\n"
  output: "n\n2\n"
- name: unless a date's order is open
  with: { query: "select count(*) n from input x join input y on x.a = y.b" }
  input: "a,b\n2025-02-01,01/02/2025\n"
  fails: true
  message: dates=dmy
- name: which does not matter among dates of one spelling
  with: { query: "select count(*) n from input x join input y on x.b = y.b" }
  input: "b\n01/02/2025\n02/01/2025\n02/02/2025\n"
  output: "n\n3\n"
- name: ISO dates still match patterns and their own beginnings
  quiet: true
  with: { query: "select max(d) from input where d like '2025-01%' and d >= '2025' and d < '2025-01-15T11'" }
  input: "d\n2025-01-15T10:00:00Z\n2025-01-15T11:00:00Z\n"
  output: "max(d)\n2025-01-15T10:00:00Z\n"
- name: the latest date of a subquery is compared as a date
  with: { query: "select (select max(d) from input) > '2025-02-01' as late" }
  input: "d\n31.12.2024\n30.01.2025\n"
  output: "late\n0\n"
- name: a date that cannot be read is not sorted among the others
  with: { query: "select * from input order by d" }
  input: "d\n31.12.2024\n15 janv. 2025\n01.02.2025\n"
  fails: true
  message: is not a date
- name: a date without quotes is not taken for a subtraction
  with: { query: "select * from input where d >= 2025-01-15" }
  input: "d\n2024-12-31\n"
  fails: true
  message: "write '2025-01-15'"
- name: a code without quotes keeps its zeros
  with: { query: "select n from input where zip = 01067" }
  input: "n,zip\n1,01067\n2,1067\n"
  output: "n\n1\n"
- name: a long id of JSON is found without quotes
  with: { query: "select n from input where id = 89014103211118510721" }
  input: '[{"n":1,"id":89014103211118510720},{"n":2,"id":89014103211118510721}]'
  output: "n\n2\n"
- name: a written constant works beside a sum, and the header is the query's own
  with: { query: "select sum(p), sum(p > '$5') from input" }
  input: "p\n$4\n$10\n"
  output: "sum(p),\"sum(p > '$5')\"\n14,1\n"
- name: a bound in another currency is refused
  with: { query: "select * from input where p > '5 €'" }
  input: "p\n$4\n$10\n"
  fails: true
  message: is not a number like those
- name: a word is not ranked above a negative number
  with: { query: "select * from input where p > -5" }
  input: "p\n38\nask\n42\n"
  fails: true
  message: nullif("p", 'ask')
- name: percentages of one length are not ranked against a shorter one
  with: { query: "select * from input where p not between '5%' and '15%'" }
  input: "p\n10%\n20%\n"
  fails: true
  message: would not be ranked
- name: an empty field is not sought as an empty text
  with: { query: "select n from input where a = ''" }
  input: "n,a\n1,x\n2,\n"
  fails: true
  message: is null
- name: the latest date keeps its name in a subquery and in a new table
  with: { query: 'create table t as select "max(d)" from (select max(d) from input); select * from t' }
  input: "d\n2025-01-15\n"
  output: "max(d)\n2025-01-15\n"
- name: amounts in two currencies are not ranked
  with: { query: "select * from input order by a" }
  input: "a\n5 USD\n10 EUR\n"
  fails: true
  message: would not be ranked
- name: a duration may be longer than a day
  with: { query: "select max(v) v from input" }
  input: "v\n9:30\n23:00\n36:00\n"
  output: "v\n36:00\n"
- name: a duration is not taken for NULL by a function of times
  with: { query: "select time(v) from input" }
  input: "v\n9:30\n36:00\n"
  fails: true
  message: cannot be read as a date
- name: nested dates and amounts are ranked by meaning
  with:
    query: select max(at ->> 'day') d, max(at ->> 'iso') i, max(json_extract(at, '$.price')) p from input
  input: |
    {"at": {"day": "15.01.2025", "iso": "2025-01-15", "price": "$900"}}
    {"at": {"day": "02.03.2025", "iso": "2025-03-02", "price": "$1,200"}}
    {"at": {"day": "31.12.2024", "iso": "2024-12-31", "price": "$85"}}
  output: "d,i,p\n02.03.2025,2025-03-02,1200\n"
- name: so are the values of json_each, which keep their spelling
  with: { query: "select value from input, json_each(prices) order by value" }
  input: '{"prices": ["$900", "$1200", "$85"]}'
  output: "value\n$85\n$900\n$1200\n"
- name: nested amounts are added behind json and coalesce
  with:
    query: select sum(json(at) ->> 'price') a, sum(coalesce(at, '{}') ->> 'price') b from input
  input: |
    {"at": {"day": "15.01.2025", "price": "$1,200.00"}}
    {"at": {"day": "02.03.2024", "price": "$95.50"}}
  output: "a,b\n1295.5,1295.5\n"
- name: nested dates are ranked behind ifnull
  with:
    query: select max(json_extract(ifnull(at, '{}'), '$.day')) d from input
  input: |
    {"at": {"day": "15.01.2025", "price": "$1,200.00"}}
    {"at": {"day": "02.03.2024", "price": "$95.50"}}
    {"at": {"day": "28.12.2024"}}
  output: "d\n15.01.2025\n"
- name: amounts from computed JSON are not added
  with:
    query: select sum(iif(json_valid(at), at, '{}') ->> 'price') from input
  input: |
    {"at": {"day": "15.01.2025", "price": "$1,200.00"}}
    {"at": {"day": "02.03.2024", "price": "$95.50"}}
  fails: true
  message: from computed JSON
- name: dates from computed JSON are not ranked
  with:
    query: select 1 from input order by case when json_valid(at) then at end ->> 'day'
  input: |
    {"at": {"day": "15.01.2025", "price": "$1,200.00"}}
    {"at": {"day": "02.03.2024", "price": "$95.50"}}
  fails: true
  message: from computed JSON
- name: computed JSON with a name has amounts
  with:
    query: select sum(j ->> 'price') p from (select iif(json_valid(at), at, '{}') j from input)
  input: |
    {"at": {"day": "15.01.2025", "price": "$1,200.00"}}
    {"at": {"day": "02.03.2024", "price": "$95.50"}}
  output: "p\n1295.5\n"
- name: computed JSON may be shown, added and ranked where SQLite is right
  with:
    query: select (at) ->> 'price' p, (at) ->> 'n' + 1 n from input order by (at) ->> 'iso'
  input: |
    {"at": {"iso": "2025-01-15", "price": "$1", "n": "10"}}
    {"at": {"iso": "2024-03-02", "price": "$2", "n": "7"}}
  output: "p,n\n$2,8\n$1,11\n"
- name: nested dates with several readings are not ranked
  with: { query: "select 1 from input order by at ->> 'day'" }
  input: '[{"at": {"day": "01/02/2025"}}, {"at": {"day": "03/01/2025"}}]'
  fails: true
  message: can be read in several ways
- name: a date keeps its order under a name from a list
  with: { query: "with t(d) as (select * from input) select max(d) d from t" }
  input: "day\n15.01.2025\n31.12.2024\n"
  output: "d\n15.01.2025\n"
- name: the fields of a record are listed whatever their types
  with: { query: "select value from input, json_each(at) order by value" }
  input: '{"at": {"age": 3, "size": 5, "price": "900円"}}'
  output: "value\n3\n5\n\"900円\"\n"
