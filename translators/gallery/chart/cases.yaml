- name: bars begin at zero, and names stay text in the SVG
  with: { kind: bar, title: <b>, width: 200, height: 200 }
  input: "name,n\n</text><script>alert(1)</script>,2\n\"a&b\x01\",-1\n"
  outputFile: testdata/bars.svg
- name: dates make a scale, by parts the series, and null is a gap
  with: { by: at, width: 300, height: 200 }
  input: |
    [{"day": "2024-01-03", "n": "3", "at": "a"}, {"day": "2024-01-01", "n": 1, "at": "a"},
     {"day": "2024-01-02", "n": null, "at": "b"}, {"day": "2024-01-03", "n": 2, "at": "b"}]
  outputFile: testdata/lines.svg
  quiet: true
- name: times with offsets, long fractions and short fields share one scale
  with: { width: 500, height: 200 }
  input: "at,n\n2024-1-3 9:00,1\n2024-01-03t12:00:00+02:00,3\n2024-01-03T11:30:00.123456789012Z,2\n"
  outputFile: testdata/times.svg
- name: a text among numbers is refused
  input: "x,y\n1,1\n2,n/a\n3,3\n"
  fails: true
  message: Row 2 has "n/a" in the column "y"
- name: bars that would hide each other are refused
  with: { kind: bar }
  input: "x,y\na,1\na,2\n"
  fails: true
  message: Several rows have the same "x"
- name: a mistyped column is an error that names the others
  with: { y: low+hihg }
  input: "x,low,high\n1,2,3\n"
  fails: true
  message: no column "hihg"; the input has ["x", "low", "high"]
- name: a header alone is refused
  input: "x,y\n"
  fails: true
  message: no rows
- name: years are whole, amounts are drawn, and a column that is left out is named
  with: { width: 500, height: 200 }
  input: "year,sales,share\n2020,\"$1,000\",5%\n2021,$30,6%\n"
  outputFile: "testdata/years.svg"
  message: "left out: [\"share\"]"
