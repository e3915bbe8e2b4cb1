"""Puts the standard library into the interpreter's snapshot. Its folder exists only while the interpreter is built."""

import importlib
import os
import tokenize
import zlib

# A frozen module, such as os, does not know its real place.
FOLDER = os.path.dirname(tokenize.__file__)

# The compressed source of each module, by its path.
SOURCES = {}

# These cost a run nothing. Any other module is compiled in each run that imports it.
PRELOADED = """
    __future__ _strptime argparse ast base64 bisect calendar collections.abc configparser contextlib copy csv dataclasses
    datetime decimal difflib email.parser email.policy email.utils encodings.ascii encodings.cp1252 encodings.cp437
    encodings.latin_1 encodings.unicode_escape encodings.utf_16 encodings.utf_8_sig enum fnmatch fractions functools
    getpass glob gzip hashlib heapq hmac html.parser importlib.abc importlib.metadata importlib.readers
    importlib.resources inspect ipaddress json logging mimetypes pathlib pickle pkgutil platform pprint random re secrets
    shlex statistics string struct subprocess tarfile tempfile textwrap tomllib typing unicodedata urllib.parse
    urllib.request uuid xml.dom.minidom xml.etree.ElementTree xml.sax.saxutils zipfile zoneinfo
""".split()

# Tests, and programs for a desktop.
LEFT_OUT = {"test", "idlelib", "tkinter", "turtledemo", "ensurepip", "pydoc_data", "venv", "__pycache__"}


def load():
    for name in PRELOADED:
        importlib.import_module(name)
    for folder, subfolders, names in os.walk(FOLDER):
        subfolders[:] = set(subfolders) - LEFT_OUT
        for name in names:
            if name.endswith(".py"):
                with open(os.path.join(folder, name), "rb") as file:
                    SOURCES[file.name] = zlib.compress(file.read())
