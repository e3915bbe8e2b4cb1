- name: gaps become blanks, lines and paragraphs, and a form feed ends each page
  inputFile: testdata/pages.pdf
  output: "Kerned words\noffice\n\nOutlined\n\fTurned and invisible\n\f\f"
  quiet: true
- name: an empty page has no text
  with: { pages: 3- }
  inputFile: testdata/pages.pdf
  output: "\f"
  quiet: true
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
  quiet: true
- name: a form field with an appearance is in the text
  with: { pages: "1" }
  inputFile: testdata/form.pdf
  output: "Name Ada\n\f"
  quiet: true
- name: a form field without an appearance follows the page, unless it is a password
  with: { pages: "3" }
  inputFile: testdata/faults.pdf
  output: "Room 1\nguests: 1\nprice: 9 €\npaid: Yes\n\f"
  quiet: true
- name: a form field that is nested too deeply to find its value is refused
  inputFile: testdata/deep_form.pdf
  fails: true
  message: "nested too deeply"
- name: accents join their letters, signs between letters stay, and padding after the end is no damage
  inputFile: testdata/accents.pdf
  output: "Grüne café naïve Ş x^2 a~b.\n\f"
  quiet: true
- name: text whose letters are mostly unknown is refused
  with: { pages: "1" }
  inputFile: testdata/faults.pdf
  fails: true
  message: "which letters"
- name: a page that cannot be unpacked is refused
  with: { pages: "2" }
  inputFile: testdata/faults.pdf
  fails: true
  message: "Page 2 is damaged"
- name: a page with only a picture is no scan if other pages have text
  with: { pages: "4" }
  inputFile: testdata/faults.pdf
  output: "\f"
- name: a scan is refused
  inputFile: testdata/scan.pdf
  fails: true
  message: "OCR"
- name: a dynamic XFA form is refused
  inputFile: testdata/xfa.pdf
  fails: true
  message: "XFA"
- name: a PDF whose last update is cut off is refused
  inputFile: testdata/cut.pdf
  fails: true
  message: "partial=true"
- name: the readable text is given on request
  with: { partial: true }
  inputFile: testdata/cut.pdf
  output: "First\n\f"
  quiet: true
- name: the euro sign of pdflatex's bitmap font is refused
  with: { pages: "1" }
  inputFile: testdata/symbols.pdf
  fails: true
  message: "beside a number"
- name: its bullets are only marked
  with: { pages: "2" }
  inputFile: testdata/symbols.pdf
  output: "\uFFFD 3 apples, © 2024\n\f"
  message: "U+FFFD"
- name: its symbols with a code of Latin-1 are read
  with: { pages: "1" }
  inputFile: testdata/latin1.pdf
  output: "Fee: $1,200.50 or £5, §3, 20°C ±1\n\f"
  quiet: true
- name: letters of another bitmap font are not taken for them
  with: { pages: "2-3" }
  inputFile: testdata/latin1.pdf
  output: "In Dvo\uFFFDak and K\uFFFD.\n\fThe word is spelled \uFFFD \uFFFD\uFFFD \uFFFD.\n\f"
  message: "U+FFFD"
