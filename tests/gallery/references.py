"""Makes files with Python's libraries, and judges the gallery's results by them. gallery_node.ts calls the functions."""

import base64
import csv
import datetime as dt
import io
import json
import re
import sqlite3
import sys
import warnings

TEXTS = ["plain", "a,b", 'say "hi"', "two\nlines", " padded ", "Köln 東京 🙂", "007", "-", "'", "<b>&amp;"]
NUMBERS = [0, -1, 2**40, 0.1, 1 / 3, 1.5e300, -2.5e-9, 123456789.125]


def rows_of(text):
    return list(csv.reader(io.StringIO(text, newline="")))


def make_workbook(path, is_1904):
    import openpyxl

    book = openpyxl.Workbook()
    if is_1904:
        book.epoch = openpyxl.utils.datetime.CALENDAR_MAC_1904
    values = book.active
    values.title = "Values & more"
    for row in [TEXTS, NUMBERS, [], [True, False, None, "#N/A"], ["=B2*2", '=A1&"!"', "=1/0", "=Dates!A1+1"]]:
        values.append(row)
    dates = book.create_sheet("Dates")
    dates.append([dt.date(2024, 2, 29), dt.datetime(1999, 12, 31, 23, 59, 59), dt.time(13, 45), dt.timedelta(hours=26)])
    dates.append([dt.date(1904, 3, 1), dt.datetime(2024, 1, 1), dt.time(0, 0), dt.timedelta(minutes=-90)])
    dates.append([dt.date(1850, 6, 1), dt.datetime(2024, 1, 1, 1, 2, 3, 456000)])
    merged = book.create_sheet("Übersicht")
    merged["B2"], merged["E4"] = "title", 1
    merged.merge_cells("B2:D3")
    book.create_sheet("Hidden and empty").sheet_state = "hidden"
    book.save(path)


def compare_workbooks(pairs):
    """For each path and its CSV files: the first difference from openpyxl, None, or False if openpyxl cannot read it."""
    import openpyxl

    def compare(path, members):
        try:
            book = openpyxl.load_workbook(path, data_only=True)
        except Exception:
            return False
        if members is None:
            return "refused"
        if sorted(members) != sorted(f"{sheet.title}.csv" for sheet in book.worksheets):
            return f"the files are {sorted(members)}, and the sheets {book.sheetnames}"
        for sheet in book.worksheets:
            rows = enumerate(rows_of(members[f"{sheet.title}.csv"]), 1)
            came = {(row, column): text for row, texts in rows for column, text in enumerate(texts, 1) if text}
            # iter_rows would make every cell of a sparse sheet.
            wanted = {place: cell.value for place, cell in sheet._cells.items() if cell.value not in (None, "")}
            for place in sorted(came.keys() | wanted.keys()):
                if not is_same_cell(came.get(place, ""), wanted.get(place)):
                    return f"{sheet.title} {place}: {came.get(place)!r}, expected {wanted.get(place)!r}"
        return None

    return [compare(*pair) for pair in pairs]


def is_same_cell(text, value):
    try:
        if isinstance(value, bool):
            return text == str(value).upper()
        if isinstance(value, (int, float)):
            return float(text) == float(value)
        if isinstance(value, (dt.date, dt.time)):
            return type(value).fromisoformat(text) == value
        if isinstance(value, dt.timedelta):
            hours, minutes, seconds = map(float, text.lstrip("-").split(":"))
            return dt.timedelta(hours=hours, minutes=minutes, seconds=seconds) * (-1 if text[0] == "-" else 1) == value
    except ValueError:
        return False
    # openpyxl leaves the format's escapes as they are.
    return value is not None and text in (value, re.sub("_x([0-9A-F]{4})_", lambda code: chr(int(code[1], 16)), value))


def make_database(path):
    with sqlite3.connect(path) as database:
        database.execute("create table t(a)")
        values = TEXTS + NUMBERS + [None, "", 2**63 - 1, 0.1 + 0.2, 5e-324, b"\0\xff", "x" * 100_000]
        database.executemany("insert into t values (?)", [(value,) for value in values])


def compare_table(path, text):
    """Python gets every digit and byte, which the sqlite3 command does not print."""
    values = [value for (value,) in sqlite3.connect(path).execute("select a from t")]
    parse = {bytes: bytes.fromhex, type(None): lambda cell: cell or None}
    cells = [row[0] if row else "" for row in rows_of(text)[1:]]
    return len(cells) == len(values) and all(parse.get(type(v), type(v))(cell) == v for cell, v in zip(cells, values))


def make_pictures(folder):
    """Each format in each of the eight orientations. Gives the names."""
    from PIL import Image

    ramp = Image.linear_gradient("L")
    picture = Image.merge("RGB", [ramp, ramp.rotate(90), Image.radial_gradient("L")]).resize((300, 200))
    names = [f"{orientation}.{format}" for orientation in range(1, 9) for format in ["jpeg", "png", "webp"]]
    for name in names:
        exif = Image.Exif()
        exif[0x0112] = int(name[0])
        picture.save(f"{folder}/{name}", exif=exif)
    picture.convert("CMYK").save(f"{folder}/cmyk.jpeg")
    picture.convert("L").save(f"{folder}/progressive.jpeg", progressive=True)
    # These are decoded at an eighth or a quarter of their size.
    picture.resize((1001, 667)).save(f"{folder}/eighth.jpeg", exif=exif)
    picture.resize((333, 500)).convert("L").save(f"{folder}/quarter.jpeg", progressive=True)
    names += ["eighth.jpeg", "quarter.jpeg"]
    picture.putalpha(ramp.resize(picture.size))
    picture.save(f"{folder}/alpha.png")
    picture.save(f"{folder}/alpha.webp", lossless=True)
    return names + ["cmyk.jpeg", "progressive.jpeg", "alpha.png", "alpha.webp"]


def compare_thumbnails(pairs, size):
    """For each path and its thumbnail in base64: how it differs from Pillow's, or None."""
    from PIL import Image, ImageChops, ImageOps, ImageStat

    def compare(path, encoded):
        original, came = Image.open(path), Image.open(io.BytesIO(base64.b64decode(encoded)))
        wanted = ImageOps.exif_transpose(original)
        if wanted.mode.startswith("I"):
            wanted = wanted.point(lambda value: value * (1 / 257))
        wanted = wanted.convert("RGBA")
        wanted.thumbnail((size, size))
        if (came.format, came.size) != (original.format, wanted.size) or came.getexif():
            return f"{came.format} of {came.size}, expected {original.format} of {wanted.size} without EXIF"
        difference = ImageChops.difference(came.convert("RGBA").convert("RGBa"), wanted.convert("RGBa"))
        mean = max(ImageStat.Stat(difference).mean)
        return f"a channel differs by {mean:.1f} of 255 on average" if mean > 6 else None

    return [compare(*pair) for pair in pairs]


warnings.simplefilter("ignore")
csv.field_size_limit(2**30)
with open(sys.argv[2], encoding="utf-8") as arguments:
    print(json.dumps(globals()[sys.argv[1]](*json.load(arguments))))
