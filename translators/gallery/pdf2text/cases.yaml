- name: gaps become blanks, lines and paragraphs, and a form feed ends each page
  inputFile: testdata/pages.pdf
  output: "Kerned words\noffice\n\nOutlined\n\fTurned and invisible\n\f\f"
  quiet: true
- name: pages without text are noted
  with: { pages: 3- }
  inputFile: testdata/pages.pdf
  output: "\f"
  message: OCR
- name: a page that is not there is refused
  with: { pages: "4" }
  inputFile: testdata/pages.pdf
  fails: true
  message: has 3 pages
- name: a PDF that is cut off is refused
  input: "%PDF-1.7\n1 0 obj\n<<"
  fails: true
  message: cut off
- name: other bytes are refused
  input: hello
  fails: true
  message: no PDF
- name: bold, shadows and OCR come once, narrow double letters twice, and a word over another one whole
  inputFile: "testdata/overprint.pdf"
  output: "Invoice\nTotal 1200\nfill 1100\nnarrow hill\nScanned twice\nDue 1200 1300\nup\n\f"
  message: "beyond its edges"
- name: a form field with an appearance is in the text
  with: { pages: "1" }
  inputFile: testdata/form.pdf
  output: "Name Ada\n\f"
  quiet: true
- name: a form field without an appearance is noted
  with: { pages: "2" }
  inputFile: testdata/form.pdf
  output: "Name\n\f"
  message: Page 2 has form fields
- name: a form field that is nested too deeply to find its value is noted
  inputFile: testdata/deep_form.pdf
  output: "\f"
  message: Page 1 has form fields
