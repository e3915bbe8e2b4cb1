"""The argument of translate(). It behaves like the Input of a TypeScript translator."""

import binascii
import codecs
import csv
import functools
import io
import itertools
import json
import os
import pathlib
import sys

from lux9_numbers import parse_json
from wit_world.imports import packed

USING = "/using"
UTF16_MARKS = (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)
# Text that is not UTF-8 goes to the host in pieces of whole lines. At most SAMPLE_BYTES of them decide its encoding.
PIECE_BYTES = 1024 * 1024
SAMPLE_BYTES = 4 * PIECE_BYTES

# The contents of the further inputs that are single files, by their keys.
single_inputs = {}
# Has the result of lux9_prepare, once that has returned.
preparation = []


class Input:
    def __init__(self, source, names=None, ranges=()):
        """`source` is bytes or a stream. `ranges` has the start and end of each file, if there are several."""
        self._source = source
        self._names = names
        self._ranges = ranges

    @property
    def name(self):
        if not self._names:
            raise ValueError(
                "The input has no name. Ask for names with `names: true` in manifest.yaml, or `names = True` "
                "in a script without a manifest. Only the files of a recipe or of a path below /x have names. "
                "In cases.yaml, give the case an `inputName`"
            )
        if len(self._names) > 1:
            raise ValueError(f"The input consists of {len(self._names)} files: take the name of each of input.files()")
        return self._names[0]

    def using(self, key):
        return further_input(key)

    @property
    def prepared(self):
        if not preparation:
            raise ValueError("input.prepared is the result of lux9_prepare(using): define that function in the script")
        return preparation[0]

    def bytes(self):
        if not isinstance(self._source, bytes):
            self._source = self._stream().read()
        return self._source

    def files(self):
        data = self.bytes()
        ranges = self._ranges or [(0, len(data))]
        return [Input(data[start:end], self._names and [self._names[i]]) for i, (start, end) in enumerate(ranges)]

    def text(self):
        texts = [text for file in self.files() if (text := decode_file(file.bytes()))]
        # A file's last line must not run into the next file's first.
        return "".join([text.removesuffix("\n") + "\n" for text in texts[:-1]] + texts[-1:])

    def json(self):
        return parse_json(self.text())

    def lines(self):
        return Lines(self._lines_with_ends())

    def _lines_with_ends(self):
        if len(self._ranges) > 1:
            for file in self.files():
                yield from file._lines_with_ends()
            return
        stream = self._stream()
        start = stream.readline()
        if start.startswith(UTF16_MARKS):
            start += stream.read()
        # Only a file without any LF has lines that end with CR.
        if start.startswith(UTF16_MARKS) or not start.endswith(b"\n"):
            text = decode_file(start)
            yield from io.StringIO(text, newline="\n" if "\n" in text else "")
            return
        try:
            for line in itertools.chain([start.removeprefix(codecs.BOM_UTF8)], stream):
                yield line.decode()
        except UnicodeDecodeError:
            for text in decode_legacy(line, stream):
                yield from io.StringIO(text, newline="\n")

    def _stream(self):
        source = self._source
        if isinstance(source, bytes):
            return io.BytesIO(source)
        if source is None:
            raise ValueError("The input is a stream, and was read already: call bytes() or text() first to keep it")
        self._source = None
        return source


class FurtherInput(Input):
    """A file or folder below /using. It can stand for its path, and is read only when its contents are wanted."""

    def __init__(self, key, paths):
        """Each of `paths` is KEY/NAME. A single file has none."""
        self._key = key
        self._paths = paths
        self._names = [path.partition("/")[2] for path in paths]

    def __fspath__(self):
        return f"{USING}/{self._key}"

    @functools.cached_property
    def _contents(self):
        if not self._paths and self._key in single_inputs:
            return [single_inputs[self._key]]
        # A preparation runs before standard input is read, so it takes a single file from /using too.
        return [pathlib.Path(USING, path).read_bytes() for path in self._paths or [self._key]]

    @functools.cached_property
    def _source(self):
        return b"".join(self._contents)

    @functools.cached_property
    def _ranges(self):
        return list(itertools.pairwise(itertools.accumulate(map(len, self._contents), initial=0)))


@functools.cache
def further_input(key):
    in_folders = json.loads(os.environ.get("LUX9_USING_FILES", "[]"))
    paths = [path for path in in_folders if path == key or path.startswith(key + "/")]
    if paths or key in json.loads(os.environ.get("LUX9_USING", "[]")):
        return FurtherInput(key, paths)
    folder, _, name = key.partition("/")
    if any(path.startswith(folder + "/") for path in in_folders):
        raise ValueError(f"The further input {folder} has no file {name}")
    raise ValueError(f"There is no further input {key}: add `using: {{{folder}: PATH}}` to the recipe")


def run_preparation(prepare):
    preparation.append(prepare(further_input))


class Lines:
    """An iterator over lines without their ends. `with_ends` continues from the same line."""

    def __init__(self, with_ends):
        self.with_ends = with_ends
        self._without_ends = (line.removesuffix("\n").removesuffix("\r") for line in with_ends)

    def __iter__(self):
        return self._without_ends

    def __next__(self):
        return next(self._without_ends)


def read_csv(lines, /, *args, **options):
    """csv.reader needs line ends, or it silently joins the lines of a quoted field. csv.DictReader calls this too."""
    if isinstance(lines, Lines):
        lines = lines.with_ends
    elif not isinstance(lines, io.IOBase):
        lines = map(with_line_end, lines)
    return standard_csv_reader(lines, *args, **options)


def with_line_end(line):
    """Anything but a string is left for csv.reader to refuse."""
    if isinstance(line, str) and not line.endswith(("\n", "\r")):
        return line + "\n"
    return line


standard_csv_reader = csv.reader
csv.reader = read_csv


def standard_input():
    """The input of this run. A recipe's further inputs come first in the stream, and are set aside here."""
    stream = sys.stdin.buffer
    ranges = [tuple(map(int, text.split("-"))) for text in os.environ.get("LUX9_INPUTS", "").split(",") if text]
    keys = json.loads(os.environ.get("LUX9_USING", "[]"))
    offset = ranges[len(keys)][0] if keys else 0
    leading = stream.read(offset)
    single_inputs.update({key: leading[start:end] for key, (start, end) in zip(keys, ranges)})
    return Input(
        stream,
        names=json.loads(os.environ.get("LUX9_NAMES", "null")),
        ranges=[(start - offset, end - offset) for start, end in ranges[len(keys):]],
    )


def decode_file(data):
    if data.startswith(UTF16_MARKS):
        return data.decode("utf-16")
    data = data.removeprefix(codecs.BOM_UTF8)
    try:
        return data.decode()
    except UnicodeDecodeError:
        return "".join(decode_legacy(b"", io.BytesIO(data)))


def decode_legacy(start, stream):
    """Yields the text of `start` and the stream in pieces. The host detects the encoding, as the built-in translators do."""
    sample = b""
    while piece := start + stream.read(PIECE_BYTES) + stream.readline():
        start = b""
        try:
            yield piece.decode()
        except UnicodeDecodeError:
            sample += piece[: SAMPLE_BYTES - len(sample)]
            request = b" ".join(binascii.b2a_base64(data, newline=False) for data in (sample, piece))
            answer = binascii.a2b_base64(packed.read_base64("/lux9/decode/" + request.decode()))
            if not answer:
                raise ValueError("The input is not UTF-8, and this node cannot detect its encoding: update Lux9") from None
            name, _, text = answer.decode().partition("\n")
            note_encoding_once(name)
            yield text


@functools.cache
def note_encoding_once(name):
    print(f"The input is not UTF-8 and was read as {name}", file=sys.stderr)
