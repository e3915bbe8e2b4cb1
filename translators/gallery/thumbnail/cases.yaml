- name: a JPEG is turned by its EXIF tag, to 4 x 8 pixels with red above blue
  with: { size: 8 }
  inputFile: testdata/turned.jpg
  outputSha256: e980a5438ab296f952c3f98a2e49267fac639d93311c3c248b905e251a9ddee6
- name: so is a WebP, and the format can be chosen
  with: { size: 4, format: png }
  inputFile: testdata/turned.webp
  outputSha256: 254469be61863b67ea5d87789f20bb8c1d9f31261e197057a23fd89fdf9ec299
- name: the colour of invisible pixels does not show at an edge
  with: { size: 4 }
  inputFile: testdata/alpha.png
  outputSha256: df42b94af7b7807028e84163911f4d2055e9ff6277283b08577309a839e5de22
- name: a small picture keeps its size, and in a JPEG the ground is white
  with: { format: jpeg }
  inputFile: testdata/alpha.png
  outputSha256: 65440aa06f15054744992c99713fd459013c09072c8672c79eb61af036802dac
- name: a huge picture is refused by its header
  inputFile: testdata/huge.png
  fails: true
  message: 60000 x 60000 pixels; the limit is 128 million
- name: a JPEG that is cut off is refused
  inputFile: testdata/cut.jpg
  fails: true
  message: ends before its picture
- name: another format is named
  input: GIF89a
  fails: true
  message: but GIF
- name: a size of 0 is refused
  with: { size: 0 }
  input: ""
  fails: true
  message: from 1 to 2048
- name: a CMYK profile is applied, so cyan is 55, 153, 199
  with: { size: 4, format: png }
  inputFile: testdata/cmyk.jpg
  outputSha256: 3684070e2d5d039c5ff593c116f20edd23bb1c615c49a3b263ded29083b7666a
- name: so is a grey one, and a linear 100 is 168
  with: { size: 4, format: png }
  inputFile: testdata/grey.png
  outputSha256: 2848ef4cb4eba0bc647da21dbd5746a92b4c6a8e2692fac98c1801e3da9143ec
- name: a PNG keeps its gamma
  with: { size: 4, format: png }
  inputFile: testdata/linear.png
  outputSha256: 57c89097da116c2ba90d3af871ac786ca73da89b23766e4d990552b8a8b0cb9c
- name: in another format it is applied, which gives 168, 122, 229
  with: { size: 4, format: webp }
  inputFile: testdata/linear.png
  outputSha256: 44532e2373d2067e043663bb61614988db924c0b1284e4fd60f13a5dab7ee06e
