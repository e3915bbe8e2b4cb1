"""A small job for each package of requirements.txt. The file is both a translator and a program for python3."""

import datetime
import io
import pathlib
import re
import sys
import tempfile
import zipfile

lux9_files = ["data/"]

DATA = pathlib.Path(__file__).parent / "data"
ROWS = [["Tee & Gebäck", 3.5], ["寿司", 1234.25]]
MARKDOWN = "# Grüße\n\n*One* & [two](http://a.example)\n\n| a | b |\n|---|--:|\n| 1 | 2 |\n\n```python\nx = 1\n```\n"
HTML = "<p class=a>Caf&eacute; <b>one<i>two</b></i><script>x()</script><a href='/x?a=1&b=2'>link"
YAML = "# prices\nbase: &base {day: 2024-02-29, rate: 1.50}\nshop:\n  <<: *base\n  name: Köln # city\n"
RUSSIAN = "Съешь же ещё этих мягких французских булок, да выпей чаю. Завтра будет хорошая погода.".encode("cp1251")
MOMENT = datetime.datetime(2025, 3, 30, 17, 6)


def job_babel():
    from babel import dates, numbers
    return numbers.format_currency(1234.5, "EUR", locale="de_DE"), dates.format_date(MOMENT, "full", locale="fr")


def job_beautifulsoup4():
    from bs4 import BeautifulSoup
    page = BeautifulSoup(HTML, "html.parser")
    return page.select_one("p.a a")["href"], page.get_text()


def job_bleach():
    import bleach
    return bleach.clean(HTML), bleach.linkify("see example.org")


def job_chardet():
    import chardet
    return chardet.detect(RUSSIAN)["encoding"]


def job_charset_normalizer():
    from charset_normalizer import from_bytes
    return str(from_bytes(RUSSIAN).best())


def job_docutils():
    from docutils.core import publish_string
    return publish_string("Grüße\n=====\n\n* *one* [#]_\n\n.. [#] A note\n", writer="html5")


def job_html5lib():
    import html5lib
    return html5lib.serialize(html5lib.parse(HTML))


def job_icalendar():
    from icalendar import Event
    event = Event.from_ical("BEGIN:VEVENT\nSUMMARY:Tee\nDTSTART;TZID=Europe/Berlin:20250330T170600\nEND:VEVENT\n")
    return event["DTSTART"].dt.isoformat(), event.to_ical()


def job_jinja2():
    from jinja2 import Environment, FileSystemLoader
    templates = Environment(loader=FileSystemLoader(DATA), autoescape=True)
    page = templates.from_string('{% extends "base.jinja" %}{% block title %}Menu{% endblock %}')
    return page.render(rows=ROWS), templates.list_templates()


def job_mako():
    from mako.lookup import TemplateLookup
    with tempfile.TemporaryDirectory() as modules:
        return TemplateLookup([str(DATA)], modules).get_template("list.mako").render(rows=ROWS)


def job_markdown():
    import markdown
    return markdown.markdown(MARKDOWN, extensions=["extra", "toc", "codehilite"])


def job_markdown_it_py():
    from markdown_it import MarkdownIt
    return MarkdownIt().enable("table").render(MARKDOWN)


def job_mistune():
    import mistune
    return mistune.html(MARKDOWN)


def job_openpyxl():
    import openpyxl
    book = openpyxl.Workbook()
    for row in ROWS:
        book.active.append([*row, MOMENT])
    saved = io.BytesIO()
    book.save(saved)
    return list(openpyxl.load_workbook(saved).active.values), sheet_of(saved)


def job_pygments():
    from pygments import formatters, highlight, lexers
    return highlight("fn main() { 1.5 }", lexers.get_lexer_for_filename("a.rs"), formatters.HtmlFormatter(full=True))


def job_pyparsing():
    import pyparsing
    left = pyparsing.OpAssoc.LEFT
    sums = pyparsing.infix_notation(pyparsing.common.number, [("*", 2, left), ("+", 2, left)])
    return sums.parse_string("1 + 2.5 * (3 + 4)").as_list()


def job_pypdf():
    from pypdf import PdfReader, PdfWriter
    writer = PdfWriter()
    writer.add_blank_page(200, 100).rotate(90)
    writer.add_metadata({"/Title": "Grüße"})
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "out.pdf")
        writer.write(path)
        return PdfReader(path).metadata.title, path.read_bytes()


def job_python_dateutil():
    from dateutil import parser, rrule, tz
    start = parser.parse("3rd of March 2025 5pm").replace(tzinfo=tz.gettz("Europe/Berlin"))
    return [day.isoformat() for day in rrule.rrule(rrule.MONTHLY, start, count=2)]


def job_python_dotenv():
    from dotenv import dotenv_values
    return dict(dotenv_values(DATA / "settings.txt"))


def job_python_slugify():
    from slugify import slugify
    return [slugify(name) for name, _ in ROWS]


def job_pytz():
    import pytz
    return f"{pytz.timezone('Europe/Berlin').localize(MOMENT).astimezone(pytz.timezone('Asia/Kolkata')):%c %Z %z}"


def job_pyyaml():
    import yaml
    return yaml.safe_dump(yaml.safe_load(YAML), allow_unicode=True)


def job_rich():
    from rich.console import Console
    from rich.markdown import Markdown
    console = Console(file=io.StringIO(), width=40, record=True)
    console.print(Markdown(MARKDOWN))
    return console.export_html()


def job_ruamel_yaml():
    from ruamel.yaml import YAML as Yaml
    document = Yaml().load(YAML)
    document["shop"]["open"] = True
    output = io.StringIO()
    Yaml().dump(document, output)
    return output.getvalue()


def job_sqlparse():
    import sqlparse
    return sqlparse.format("select a, sum(b) from t where c = 'ü' group by a", reindent=True, keyword_case="upper")


def job_tabulate():
    from tabulate import tabulate
    return tabulate(ROWS, ["item", "price"], "grid", floatfmt=",.2f")


def job_tomlkit():
    import tomlkit
    document = tomlkit.parse('[shop] # ours\nname = "Köln"\n')
    document["shop"]["opened"] = MOMENT
    return tomlkit.dumps(document)


def job_unidecode():
    from unidecode import unidecode
    return unidecode("Gebäck 寿司 чай")


def job_xlsxwriter():
    import xlsxwriter
    saved = io.BytesIO()
    with xlsxwriter.Workbook(saved) as book:
        sheet = book.add_worksheet()
        for number, row in enumerate(ROWS):
            sheet.write_row(number, 0, [*row, MOMENT, "=B1*2"])
    return sheet_of(saved)


def job_xmltodict():
    import xmltodict
    return xmltodict.unparse(xmltodict.parse('<a x="1"><b>Köln</b><b><![CDATA[<>]]></b></a>'), pretty=True)


def sheet_of(workbook):
    """The rest of a workbook has the time at which it was saved."""
    return zipfile.ZipFile(workbook).read("xl/worksheets/sheet1.xml")


def result_of(package):
    return ascii(globals()["job_" + re.sub("[-.]", "_", package)]())


def translate(input):
    return result_of(input.text())


if __name__ == "__main__":
    sys.stdout.write(result_of(sys.argv[1]))
