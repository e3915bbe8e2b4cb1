"""Puts the standard library into the interpreter's snapshot. Its folder exists only while the interpreter is built."""

import importlib
import os
import tokenize

from lux9_files import FILES, pack

# A frozen module, such as os, does not know its real place.
FOLDER = os.path.dirname(tokenize.__file__)

# These cost a run nothing. Any other module is compiled in each run that imports it.
PRELOADED = """
    __future__ _strptime argparse ast base64 bisect calendar collections.abc configparser contextlib copy csv dataclasses
    datetime decimal difflib email.parser email.policy email.utils encodings.cp1252 encodings.cp437 encodings.latin_1
    encodings.utf_16 encodings.utf_8_sig enum fnmatch fractions functools glob gzip hashlib heapq hmac html.parser
    importlib.metadata importlib.resources inspect ipaddress json logging mimetypes pathlib pickle pkgutil platform pprint
    random re shlex statistics string struct tarfile tempfile textwrap tomllib typing unicodedata urllib.parse uuid
    xml.dom.minidom xml.etree.ElementTree zipfile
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
                    FILES[file.name] = pack(file.read())
