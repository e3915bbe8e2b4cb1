# Adds up the raw files of docs/examples/sales, with no code in common with clean.py and sql.
function add(month, product, amount,    shop) {
  gsub(/[^-0-9]/, "", amount)
  shop = FILENAME
  sub(/.*\//, "", shop)
  cents["clean/" shop "," month "," (tolower(product) ~ /^ *te/ ? "Tea" : "Coffee")] += amount
}
/^[0-9].*;/ {
  split($0, cell, ";")
  add(substr(cell[1], 7, 4) "-" substr(cell[1], 4, 2), cell[2], cell[4])
}
/\.[0-9][0-9]"?,[0-9]+ [A-Z]/ {
  count = split($0, cell, ",")
  split(cell[count - 1], date, " ")
  add(sprintf("%s-%02d", date[3], (index("JanFebMar", date[2]) + 2) / 3), cell[1], count == 5 ? cell[2] cell[3] : cell[2])
}
END { for (key in cents) print key "," cents[key] }
