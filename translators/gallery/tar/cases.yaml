- name: files, directories and links
  inputBase64: H4sIAAAAAAACA+3WPQoDIRCG4alzijnBuhqdnGchCymEQH4OlXPkYnFThW2WFC6C79OMaGHxMTqDO7tJ6hoLi/Fbi3VdTn/Wy77FEEVH2cHz/phuqtKpy5zz9SDo1Ozq37Hd/+u1+WCiif6vLkuT+cfjSTTU/5p4/9vMP1nJ3w87DCed5/9+tdn/yTP/AQAAAAAAAAAAAMA/Pue2PUkAKAAA
  members: { "d/a": "hello\n", "e/": "", "l": { "target": "d/a" }, "h": "hello\n", "é": "" }
  quiet: true
- name: plain, without its end mark
  with: { partial: true }
  inputBase64: YQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAADAwMDA2NDQAMDAwMDAwMAAwMDAwMDAwADAwMDAwMDAwMDA2ADAwMDAwMDAwMDAwADAwNjA0NAAgMAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAB1c3RhciAgAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABoZWxsbwoAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA==
  members: { "a": "hello\n" }
  message: "no end mark"
- name: zstd, in two frames
  inputBase64: KLUv/QRY3QEAdAJhADAwMDA2NDQwMDAwMDA2AAAwMDYwNDQAIDAAdXN0YXIgIABoZWwHAHRAcQCSAxHAoAGOlcv8BLCncLoNKLUv/QRYXQAAIGxvCgABAPaFB0SAkiIa
  members: { "a": "hello\n" }
- name: xz
  inputBase64: /Td6WFoAAATm1rRGAgAhARYAAAB0L+Wj4Cf/AFVdADCAM1AYaImDAdzibkdnUCbaMYkDezpV+7NZDcOKc+hnWw++PPESCr7vp/KBggjNepAxd+jEpeHnZl2hDAjBzdUQOVgFqEBzSWi2WGVVwwCoVVlItwAAAAAAF6Vco40EkmAAAXGAUAAAAIm1wHmxxGf7AgAAAAAEWVo=
  members: { "a": "hello\n" }
- name: bzip2
  inputBase64: QlpoOTFBWSZTWXN2WjEAAGz7gMmQAARAAEUAAADiRJ4ABAggAFRCaAADR6giqek0wgAH2trSRCs0RLlDO9ZoJgHMW6iMVdpJSUyYl0ceO8C9JQBQzMi+LuSKcKEg5uy0Yg==
  members: { "a": "hello\n" }
- name: gzip, in two members and padded
  inputBase64: H4sIAAAAAAACA0tkoD0wAAIzExMwDQToNEgWiQ0SNzMAKlcwoIPbGEqLSxKLFBQYRijISM0BADLeKEEDAgAAH4sIAAAAAAACA+3BsQkAAAgDMOfeKvj/5h2FJHsZAAAAAAAAAAAAyjxtd39L/SUAAAAAAAAAAAAAAA==
  members: { "a": "hello\n" }
- name: bzip2, and other bytes after it
  inputBase64: QlpoOTFBWSZTWXN2WjEAAGz7gMmQAARAAEUAAADiRJ4ABAggAFRCaAADR6giqek0wgAH2trSRCs0RLlDO9ZoJgHMW6iMVdpJSUyYl0ceO8C9JQBQzMi+LuSKcKEg5uy0YmdhcmJhZ2U=
  members: { "a": "hello\n" }
- name: a directory has no data, whatever its size
  inputBase64: H4sIAAAAAAACA+3RMQqDQBAF0Kk9xd7A3SB7H8FACiFg4v2zsRL7SELea/7wme5PfXxcbuowbNkcsym7+93XcimRcpxgfTzHJaX4U2N8w/71uH9u7/Y/we06z/cuAAAAAAAAAAAA+DEvdm3HxQAqAAA=
  members: { "d/": "", "a": "hello\n" }
- name: of two pax headers, the last counts
  inputBase64: H4sIAAAAAAACA9PT19N3CEis8EhNTEktYqAJMIAAXLSBkYExnA0WNzQwMjRgUKhgoAMoLS5JLAJazzAygaGxoUJBYkmGbQoFQD+PAsDFMAoGDugNgvxvYGiKmf8NR/M/ffK/QnJ+bm5qXoltxWhOHHkgkQ52gDK1mYkJ7vyPwTYzMDdjUDAYzf+jYBSMglFAMwAADb59DAAOAAA=
  members: { "a": "" }
- name: an empty archive
  inputBase64: H4sIAAAAAAACA+3BAQ0AAADCoPdPbQ43oAAAAAAAAAAAAIA3A5reHScAKAAA
  members: {}
- name: a long name in the GNU format
  inputBase64: H4sIAAAAAAACA+3UvQmAMBBA4RslE5ho1LQOkCUEQUSI4A84voogWFiJgvi+5sK1x0ukI134LtS+Ca08w+yupoldcrz3vXNZJsrLC6ZhLHul5KeqG3S4QfCX+29R52l62f/6A5z7t4mxTpSh/8fNJAAAAAAAAAAAAAAAAPBpCz+hUWEAKAAA
  members: {
    "dddddddddddddddddddddddddddddddddddddddddddddddddddddddddddd/nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn": "x",
  }
- name: a long name in the ustar format
  inputBase64: H4sIAAAAAAACA+3NMQqDUBAE0D2KRzD6+fcRrC2iQo6fxSpYiYoQeK+ZZYrZaTovDmpTLWXLtM/0+rmz72vpajRtPGCdl+Gd7+/eHS+I53wCAAAAAAAAAACAf/QF/q7WVAAoAAA=
  members: {
    "dddddddddddddddddddddddddddddddddddddddddddddddddddddddddddd/nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn": "x",
  }
- name: a long name in the pax format
  inputBase64: H4sIAAAAAAACA+3TPQqDQBBA4ak9xZ7AndkVrQIpU+YKCwqpgqiBPX5+hEAKK9EQ8r5mlmmmWF7pS388p3zqUtsNsgmdLU0NGt/v1940mIrLsoPbOKXhcV7+k0VzfZouh3YFf12hEHzPHt/+jLquqsX+Ve2z/xi0acQp/W8ukwAAAAAAAAAAAAAAAMBPuwNLThg+ACgAAA==
  members: {
    "dddddddddddddddddddddddddddddddddddddddddddddddddddddddddddd/nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn": "x",
  }
- name: a sparse file in the GNU format
  inputBase64: H4sIAAAAAAACA+3QQQrCMBAF0BwlR0hxag/iCYS6baGt97dU3FStoCgI720mJENm+GP6vjLbRyx1tq5Nid3tfL2v6qpuUj78YLd0HqfjkHMa+n7a6nv1/lE6pcSTROIunXcHLB8BAADAQ6euFQIAAAAAAPyZC1+1RTwAKAAA
  member: "s"
  outputSha256: "1bad79b217e9b2c7c22c2a7ace35301929abb1577fbd90c446e9020a5e78ba53"
- name: a sparse file in the pax 0.0 format
  inputBase64: H4sIAAAAAAACA+3TQWrDMBAFUK11Cp/AkWZk2V5o3a5KNz2AmigQ2sTFo0CS09cOpQQTmm5qCP1vI+PvYZClKRfP8fCY4ir1shD1J8zAO3deB9PVMNP38/m9NY6sKg5qBnvJsR/aq/+JquLh6aWUj9hLKmVzSoHGI9HkL4Pdfvv63i3fJJCm+jLp1mtJOVjPjdPUTIuOOUlgb9vrZV+9qqtlRrMpYt5sU7B12wzXpOKqJG4d+8bxmC6nqWE7puy1gl+QGXrcmP/aOJ7MvyXjVWHmnP++6/JP393Kp5sDAAAAAAAAuCNpt8JPAAAAAAAAAAAAuFOfZf67ZQAoAAA=
  member: "s"
  outputSha256: "1bad79b217e9b2c7c22c2a7ace35301929abb1577fbd90c446e9020a5e78ba53"
- name: a sparse file in the pax 0.1 format
  inputBase64: H4sIAAAAAAACA+3UsW7DIBAGYGaewg9gYbjD2B68tpmqSlUfgCYMVuM4Mo4U5elLPFSph2ZpIkX9vwXEj7DM6VDFqz+ugt+EMRZR3IROnLXzmCxHTaX5ns/rRlsyIjuKOzjEyY/p8+J/ojJ7fnlXce/HGFTsTqGlVAOW5C6D3aH/2A7rz9iSJPMj8X1oo+TqcrH3+9Y4rm3OzjT5fGKuJevMT13ab6qmZqaSS0XcWHa15XO6XqaazTllJwXcgipS2d7mqj1126AMNRX98UNwpf8rbXnR/9ZyKTJ9z/4fh2H6bd+1fPlzAAAAAAAAAA8k7Da4BAAAAAAAAAAAgAf1BT+I3xQAKAAA
  member: "s"
  outputSha256: "1bad79b217e9b2c7c22c2a7ace35301929abb1577fbd90c446e9020a5e78ba53"
- name: a sparse file in the pax 1.0 format
  inputBase64: H4sIAAAAAAACA+3UsWrDMBAGYM16Cj+BfLpTVHvw2mYqhdIHEI0Gl8QukgshT1/VhRI8pEtrCPm/ReZOYKTjl6mfwnEbwy6mXGf1L6jwzs1rsVyJhX++57olx6Sqo1rBR55CKr9Xt4m5enh8Mfk9pBzNIbyNqbN6Ue2HUiXN9rw6hEPssub2vJhi2Of+FDsugxQtVIWpL/vsXduI8EY2hqV14hs3d1+XXRL71RWvFazA1GV6z/Pw7vt9NJbbhv74Ibicf0vkZJF/59iritbMfxrH6dK+3/rLw11L/rX10jgt3rb6O7SE6AEAAAAAAADcljjscAkAAAAAAAAAAFfsE1QbIDwAKAAA
  member: "s"
  outputSha256: "1bad79b217e9b2c7c22c2a7ace35301929abb1577fbd90c446e9020a5e78ba53"
- name: no member leaves the tree
  inputBase64: H4sIAAAAAAACA+3TMQqEMBQE0BwlJ1CzhtzHK6wu6O2NVmIpKCy+18xnml9N07RzuFlXlZz3rM5ZpcO99aWvVezCA37jNHxjDC+VAm/WLvf/uLD/lIv9P+FjAgAAAAAAAAAAf20FNxXYhwAoAAA=
  members: { "x": "1", "y": "2" }
  message: "\"/y\" is shown as \"y\""
- name: of two members with one name, the last counts
  inputBase64: H4sIAAAAAAACA+3UMQ6DMAwFUB8lR0gApefJ1rm09yd0QuxQKt5bbHmyZH23OF7u6jR9a7evXdn067zm8REpn7BbfOZ3e6UUN1WCO3teIv/7vg655780+T9au8T9/f9fGbxAAAAAAAAAAPh7CzO4EHsAKAAA
  members: { "a": "2", "h": "1" }
- name: a member below a link does not follow it
  inputBase64: H4sIAAAAAAACA+3RSw6CQBAE0D7K3ADkM56HqDsWxoHo8SUuiVs0hPc21ctK1xjbqxe56z65WOeXO+cmR2qq23TZutxcpuGRUhzUWN2HUp7X/+5/Wu1/bvs2Uv2LBxx8/1cAAAAAAAAAAAB79QYnqqFwACgAAA==
  members: { "l/passwd": "x" }
  message: "makes a directory"
- name: devices are left out
  inputBase64: H4sIAAAAAAACA+3PsQ2AIABEUUZhBAzEfeyJhcr+EiujrVi91/xrb221hsFSN5dytXv2vaeUcg4xhx+0/Vi2GD85eT8HAAAAAAAAAAAAA53jUhFMACgAAA==
  members: {}
  message: "Devices"
- name: names in Latin-1
  inputBase64: H4sIAAAAAAACA+3IwQ1EUBiF0b+UV4InQglTh4UGmEl0qwvreazEnkScs/lu7mdclyGuVRVt0+wtzi3yYW9/V7c5UhU3+E3ffkwpXmoOAAAAAAAAAAAAnugPE6bg9wAoAAA=
  members: { "Größe": "x" }
  message: "windows-1252"
- name: names in Shift-JIS, of which only a later one tells it
  inputBase64: H4sIAEMdQWsC/+3TvQnCUBSG4TPKHeEG8zOPuIEaSGtSiSBYOY4LuIsreLUSGytFyPM03+H07/F0vsSX5aKt6+cW71tUL/fj3+V2ESnHD/Sb7XKdUszUEMzZ/nZYjddpN41/1H+Vm07/+gcAAAAAAAAA4KM75rnnrAAoAAA=
  members: { "資料": "x", "会議のメモ": "x" }
- name: truncated in a member
  inputBase64: H4sIAAAAAAACA0tkoD0wAAIzExMwDQToNEgWiQ0SNzMAKlcwoIPbGEqLSxKLFBQYRijISM3JyediGAUjFCQNfP43NjcywMj/psaj+Z8eoGIUDCsAAFSiUOPQBwAA
  fails: true
  message: "truncated"
- name: truncated in its compression
  inputBase64: /Td6WFoAAATm1rRGAgAhARYAAAB0L+Wj4Cf/AFVdADCAM1AYaImDAdzibkdnUCbaMYkDezpV+7NZDcOKc+hnWw++PPESCr7vp/KBggjNepAxd+jEpeHnZl2hDAjBzdUQOVgFqEBzSWi2WGVVwwCoVVlItwAAAAAAF6Vco40EkmAAAXGAUAAAAIm1wHmxxGc=
  fails: true
  message: "truncated"
- name: the members before the damage
  with: { "partial": true }
  inputBase64: H4sIAAAAAAACA0tkoD0wAAIzExMwDQToNEgWiQ0SNzMAKlcwoIPbGEqLSxKLFBQYRijISM3JyediGAUjFCQNfP43NjcywMj/psaj+Z8eoGIUDCsAAFSiUOPQBwAA
  members: { "a": "hello\n" }
  message: "truncated"
- name: a wrong CRC
  inputBase64: H4sIAAAAAAACA+3OOwqAMBAFwNSeIkdIEbyPhWAREPzc38RK7BXEmeYtb7fYITwvVX3OZ1b3bNvL3Po+1fOYXvgt7Os2LDGGn5rGUuYuAAAAAAAAAAAA8DEHa8PbsQAoAAA=
  fails: true
  message: "corrupt"
- name: a damaged header
  inputBase64: H4sIAAAAAAACA+3WSwqDMBQF0Iy7iiwh1E/XI1JwIAi2hS6/0ZHYcZWScyb3kWSQyYXXhd9LWVvXa2b7XG4383Lepvw8pgP+Fl6PZzfHGAo13MdxugQK1Z/f/+p2TV/9byr9P8IbAPh7NloAAAAAAICyfQAnI7GwACgAAA==
  fails: true
  message: "no valid header at byte 1024"
- name: a later volume
  inputBase64: H4sIAAAAAAACA0tkoD0wAAIzExMwDQToNBa2mYG5MYOCLx3cxlBaXJJYpKDAMEIBALYV4YQAAgAA
  fails: true
  message: "multi-volume"
- name: it expands a millionfold
  inputBase64: H4sIAAAAAAACA0vKTGegNTAAAjMTEzANBHC6ASL94spSAZgYVN7M3MiAQcGAgQ6gtLgksUhBgWGEAgCkAP+SAAIAAA==
  fails: true
  message: "decompression bomb"
- name: encrypted
  input: "Salted__12345678"
  fails: true
  message: "encrypted"
- name: compressed text
  inputBase64: H4sIAAAAAAACAytJrSgBAMenizsEAAAA
  fails: true
  message: "compressed, but not a tar archive"
- name: a zip archive
  inputBase64: UEsFBgAAAAAAAAAAAAAAAAAAAAAAAA==
  fails: true
  message: "use the translator zip"
