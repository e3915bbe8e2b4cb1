"""Corrects the functions in which the C library for WebAssembly would silently differ from that of python3 on Linux."""

import calendar
import functools
import locale
import os
import re
import stat
import sys
import time

DIRECTIVE = re.compile(r"%([-_0^#]*)(\d{0,4})[EO]?(.?)", re.DOTALL)
PORTABLE_FORMAT = re.compile(r"(?:[^%]|%[aAbBcdDeFhHIjmMnprRStTuUVwWxXyY%])*")
# For each number: the portable directive with that value, its width, and its padding.
NUMBERS = {
    **{letter: (letter, 2, "0") for letter in "CdgHImMSUVWy"},
    **{letter: (letter, 1, "0") for letter in "GuwY"},
    "e": ("d", 2, " "),
    "j": ("j", 3, "0"),
    "k": ("H", 2, " "),
    "l": ("I", 2, " "),
}
TEXTS = set("aAbBcDFhnprRtTxXz%")
PADDINGS = {"-": " ", "_": " ", "0": "0"}

plain_strftime = time.strftime
plain_setlocale = locale._setlocale
# The modes that the script has set, by inode and device.
permissions = {}


def install():
    # datetime looks this function up at each call.
    time.strftime = strftime
    locale._setlocale = setlocale
    os.stat, os.lstat, os.fstat = map(with_permissions, (os.stat, os.lstat, os.fstat))
    os.chmod = os.fchmod = chmod


def with_permissions(plain_stat):
    """WASI has no permission bits, so tarfile and zipfile would store files that nobody may read."""

    def corrected(*args, **keywords):
        result_type, ((mode, *fields), times) = plain_stat(*args, **keywords).__reduce__()
        usual = 0o755 if stat.S_ISDIR(mode) else 0o644
        return result_type((mode | permissions.get(tuple(fields[:2]), usual), *fields), times)

    return corrected


def chmod(path, mode, **keywords):
    found = os.stat(path, **keywords)
    permissions[found.st_ino, found.st_dev] = stat.S_IMODE(mode)


def strftime(pattern, moment=None, /):
    """With the flags and directives of glibc's strftime(3). For those, the plain function returns an empty string."""
    if moment is None:
        moment = time.localtime()
    if is_portable(pattern):
        return plain_strftime(pattern, moment)
    return DIRECTIVE.sub(lambda match: expand(match, moment), pattern)


@functools.lru_cache
def is_portable(pattern):
    return PORTABLE_FORMAT.fullmatch(pattern) is not None


def expand(match, moment):
    flags, digits, letter = match.groups()
    padding_flag = re.sub("[#^]", "", flags)[-1:]
    width = int(digits or 0)
    if letter in NUMBERS:
        portable, usual_width, padding = NUMBERS[letter]
        if padding_flag != "-":
            width = max(width, usual_width)
        return str(int(plain_strftime("%" + portable, moment))).rjust(width, PADDINGS.get(padding_flag, padding))
    text = text_of(letter, moment)
    if text is None:
        return match[0]
    if letter == "P" or "#" in flags and letter in "pZ":
        text = text.lower()
    elif "^" in flags or "#" in flags and letter in "aAbBh":
        text = text.upper()
    return text.rjust(width, PADDINGS.get(padding_flag, " "))


def text_of(letter, moment):
    if letter == "s":
        return str(calendar.timegm(moment))
    if letter == "Z":
        return getattr(moment, "tm_zone", None) or "UTC"
    if letter == "P":
        return plain_strftime("%p", moment)
    return plain_strftime("%" + letter, moment) if letter in TEXTS else None


def setlocale(category, name=None, /):
    """The plain function accepts any name, and keeps the rules of the locale C."""
    # A query of LC_ALL returns a name for each category.
    languages = {part.partition(".")[0] for part in ("C" if name is None else name).split(";")}
    if category == locale.LC_CTYPE or languages <= {"C", "POSIX"}:
        return plain_setlocale(category, name)
    if name == "" or name.startswith("en"):
        note_once(f"Notice: The locale {name!r} acts as C in a translator: no thousands separators, and sorting by code point")
        return plain_setlocale(category, "C.UTF-8")
    # Scripts often catch the error, and go on.
    note_once(f"A translator has only the locale C, and not {name!r}: use the package babel for numbers and dates")
    raise locale.Error("unsupported locale setting")


@functools.cache
def note_once(text):
    print(text, file=sys.stderr)
