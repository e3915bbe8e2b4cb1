"""Turns one shop's export into a table with the columns day, product, postcode and cents."""

import csv
import io
from decimal import Decimal

names = True

GERMAN = {"datum": "date", "artikel": "product", "plz": "postcode", "betrag": "amount"}


def translate(input):
    products = dict(csv.reader(input.using("products").lines()))
    text = input.text()
    is_german = ";" in text.partition("\n")[0]
    output = io.StringIO()
    writer = csv.writer(output, lineterminator="\n")
    writer.writerow(["day", "product", "postcode", "cents"])
    for sale in sales(text, ";" if is_german else ","):
        if sale["amount"] == "n/a":
            print(f"{input.name}: the sale of {sale['date']} has no amount, and was left out")
            continue
        product = products[sale["product"].lower()]
        writer.writerow([sale["date"], product, sale["postcode"], cents(sale["amount"], is_german)])
    return output.getvalue()


def sales(text, delimiter):
    """The rows below the header, without empty rows and the row of totals."""
    rows = ([cell.strip() for cell in row] for row in csv.reader(io.StringIO(text), delimiter=delimiter))
    header = next(row for row in rows if row and all(row))
    columns = [GERMAN.get(name.lower(), name.lower()) for name in header]
    return [dict(zip(columns, row, strict=True)) for row in rows if any(row) and row[0] != "Summe"]


def cents(amount, is_german):
    digits = amount.replace(".", "").replace(",", ".") if is_german else amount.replace(",", "")
    return int(Decimal(digits.strip("€ ")) * 100)
