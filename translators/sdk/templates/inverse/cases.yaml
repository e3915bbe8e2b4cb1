# lux9 translator test runs these. `edit` is saved to the view, and `saved` is what the source must be then.
- name: the first heading is the title
  input: "# Plan\n\ntext\n\n# Other\n"
  output: "Plan\n"
  edit: "Ideas\n"
  saved: "# Ideas\n\ntext\n\n# Other\n"

- name: a text without a heading gets one
  input: "text\n"
  output: ""
  edit: "Ideas\n"
  saved: "# Ideas\ntext\n"

- name: a title of two lines is refused
  input: "# Plan\n"
  edit: "a\nb\n"
  refused: one line
