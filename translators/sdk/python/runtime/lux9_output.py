"""Writes the result of translate()."""

import collections.abc
import io
import os
import sys

from lux9_numbers import json_text

BUFFER_BYTES = 64 * 1024


class NotJson(Exception):
    """No line of the script is running when this is found, so the caller adds the place."""


def write_result(result):
    with open(1, "wb", BUFFER_BYTES, closefd=False) as output:
        if isinstance(result, collections.abc.Iterator) and not is_file(result):
            for piece in result:
                output.write(bytes_of(piece, indent=None))
        else:
            output.write(bytes_of(result, indent=2))


def bytes_of(piece, indent):
    if isinstance(piece, str):
        return piece.encode()
    if isinstance(piece, (bytes, bytearray, memoryview)):
        return piece
    if is_file(piece):
        return bytes_of(contents_of(piece), indent)
    try:
        return json_text(piece, indent, refuse).encode() + b"\n"
    except (TypeError, ValueError) as error:
        raise NotJson(f"The result cannot be written as JSON: {error}") from None


def refuse(value):
    raise TypeError(f"it contains {value!r:.80}. Convert each {type(value).__name__}, as with str() or list()")


def is_file(value):
    """Whether it is a buffer or a file that can be written. Others are read line by line, like any iterator."""
    return hasattr(type(value), "__enter__") and callable(getattr(value, "writable", None)) and value.writable()


def contents_of(file):
    """A buffer that was just written stands at its end, where there is nothing to read."""
    if isinstance(file, io.TextIOWrapper):
        file.flush()
        return file.read() or contents_of(file.buffer)
    start = file.tell()
    if file.seek(0, os.SEEK_END) == start:
        start = 0
    elif start > 0:
        print(f"Notice: The returned buffer was read from position {start} on. For all of it, seek(0) first", file=sys.stderr)
    file.seek(start)
    return file.read()
