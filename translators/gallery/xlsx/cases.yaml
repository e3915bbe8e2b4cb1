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
- name: a formula that no program has computed is noted
  inputFile: testdata/uncomputed.xlsx
  member: Sheet.csv
  output: "1,,3\n"
  message: The formula in B1 has no stored result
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
