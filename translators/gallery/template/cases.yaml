- name: the keys of an object are variables
  with: { text: "{{ title | upper }}: {% for n in data.list %}{{ n + 1 }} {% endfor %}\n" }
  input: '{"title": "sums", "list": [1, 2.5]}'
  output: "SUMS: 2 3.5 \n"
  quiet: true
- name: CSV is a list of rows, whose fields stay as they are written
  with: { text: "{% for row in data %}{{ row.name }} {{ row.price }};{% endfor %}" }
  input: "name,price\ntea,1.50\nwater,\n"
  output: "tea 1.50;water ;"
- name: values stay text in HTML, and are no templates
  with: { text: '<a title="{{ a }}">' }
  input: '{"a": "\"><script>&''{{ 1 }}"}'
  output: '<a title="&quot;&gt;&lt;script&gt;&amp;&#x27;{{ 1 }}">'
- name: escaping can be turned off
  with: { text: "{{ a }}", escape: none }
  input: '{"a": "<b>"}'
  output: "<b>"
- name: a missing value may be tested
  with: { text: "{% if b %}b{% else %}{{ c | default('none') }}{% endif %}" }
  input: "{}"
  output: none
- name: printing a missing value is an error with its line
  with: { text: "\n{{ nmae }}" }
  input: '{"name": 1}'
  fails: true
  message: at line 2
- name: endless recursion is an error with its line
  with: { text: "{% macro a() %}{{ a() }}{% endmacro %}{{ a() }}" }
  input: "{}"
  fails: true
  message: recursion limit
- name: there are no files to include
  with: { text: "{% include '/data/notes.md' %}" }
  input: "{}"
  fails: true
  message: not found
- name: a template is needed
  input: "{}"
  fails: true
  message: There is no template
- name: amounts have the rule of the other tables
  with: { types: true, text: "{{ data | map(attribute='a') | sum }}" }
  input: "a,b\n\"1,234.50\",x\n10.00,y\n"
  output: "1244.5"
  message: "Amounts"
- name: text is not compared with a number
  with: { text: "\n{% for row in data if row.a > 10 %}x{% endfor %}" }
  input: "a,b\n9,x\n12,y\n"
  fails: true
  message: at line 2
- name: a test does not compare text with a number
  with: { text: "{{ data | selectattr('a', 'ge', 10) | list }}" }
  input: "a,b\n9,x\n12,y\n"
  fails: true
  message: the text "9" is compared with the number 10
- name: numbers are compared, also in macros and blocks
  with:
    types: true
    text: >-
      {% block b %}{% macro m(a) %}{{ [a < 9, a <= 9, a > 9, a >= 12, 1 < a < 10] | map('int') | join }}{% endmacro
      %}{% for row in data %}{{ m(row.a) }};{% endfor %}{% endblock %}
  input: "a,b\n9,x\n12,y\n"
  output: "01001;00110;"
- name: numbers in the order of text get a note
  with: {
    text: "{{ (data | max(attribute='a')).b }} {{ data | map(attribute='a') | reverse | sort | join(' ') }}",
  }
  input: "a,b\n9,x\n12,y\n"
  output: x 12 9
  message: were compared as text
- name: the sum of a mistyped column is an error
  with: { text: "{{ data | map(attribute='amnt') | sum }}" }
  input: '[{"amount": 1}]'
  fails: true
  message: no item has the attribute
- name: a sum may have gaps, or no items
  with: { text: "{{ data | sum(attribute='a.0') }} {{ [] | sum }}" }
  input: '[{"a": [2]}, {}]'
  output: 2 0
- name: strict=false allows missing sums and any comparison
  with: { strict: false, text: "{{ data | sum(attribute='b') }}{% if data[0].a > 10 %}x{% endif %}" }
  input: '[{"a": "1"}]'
  output: "0x"
