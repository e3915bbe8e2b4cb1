- name: dates are ISO 8601, formulas give their results, and a merged area has its value once
  inputFile: testdata/book.xlsx
  members:
    Dates.csv: "2024-02-29,2024-01-01 00:00:00,13:45:00\n1900-01-01,1999-12-31 23:59:59,26:00:00\n"
    Sums.csv: "Title,,TRUE\n,,#DIV/0!\n0.25,0.5,=1+1\n"
- name: formulas can be shown, merged areas filled, and texts guarded
  with: { formulas: true, fill: true, guard: true }
  inputFile: testdata/book.xlsx
  member: Sums.csv
  output: "Title,Title,TRUE\nTitle,Title,'=1/0\n0.25,'=A3*2,'=1+1\n"
- name: a formula without a result is refused
  inputFile: testdata/uncomputed.xlsx
  member: Sheet.csv
  fails: true
  message: "No program has computed the formula in B1"
- name: XlsxWriter's 0 is no result
  inputFile: testdata/formats.xlsx
  member: Totals.csv
  fails: true
  message: "stored=true"
- name: stored values are given on request
  with: { stored: true }
  inputFile: testdata/formats.xlsx
  member: Totals.csv
  output: "2,3,0\n"
  quiet: true
- name: codes, words and times mean what the sheet shows, and amounts are plain
  inputFile: testdata/formats.xlsx
  member: Formats.csv
  output: "00501,INV-0042,(212) 555-1234,no,ID-a\n12:00:00,-06:00:00,1904-01-01,00:00:00,\n0.25,1234567,0,3,\n"
- name: a sheet whose cells are missing is refused
  inputFile: testdata/lacking.xlsx
  member: Sheet.csv
  fails: true
  message: "lacks the cells"
- name: a stray cell in the last corner is refused
  inputFile: testdata/stray.xlsx
  member: S.csv
  fails: true
  message: reaches to XFD1048576
- name: a workbook that is cut off is refused
  inputFile: testdata/cut.xlsx
  fails: true
  message: cut off or damaged
- name: the old format is named
  inputBase64: 0M8R4KGxGuE=
  fails: true
  message: .xls
- name: odd zip fields, part names, encodings and cell names are read as by openpyxl
  inputFile: "testdata/odd.xlsx"
  member: "Stock.csv"
  output: "pears & figs,12345678901234567890, é \n2,4,\n"
- name: a shared formula moves along
  with: { formulas: true }
  inputFile: "testdata/odd.xlsx"
  member: "Stock.csv"
  output: "pears & figs,12345678901234567890, é \n=LOG10(B1)+$B$1+SUM(D:D),=LOG10(C1)+$B$1+SUM(E:E),\n"
- name: telephone numbers are as in LibreOffice's export, and an amount loses its blanks
  inputFile: testdata/phones.xlsx
  member: S.csv
  output: "06 12 34 56 78,0  1 23 45,06.12.34.56.78,22 33 44 55,1 85 05 78 006 084,07,1234567\n"
