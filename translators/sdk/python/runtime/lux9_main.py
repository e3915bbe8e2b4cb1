"""
The program of the Python interpreter. Its top level runs once, when componentize-py builds the interpreter, and Run.run at
each run. translators/script/python_module.ts describes the variable LUX9_SCRIPT.

To take an image, translators/engine/guest/images/python_loader.py calls load, and then replaces load and prepare.
"""

import binascii
import errno
import gc
import importlib.util
import inspect
import json
import marshal
import os
import random
import sys
import tempfile
import traceback
import warnings
import zlib

import lux9_imports
import lux9_libc
import lux9_library
from lux9_imports import SCRIPT
from lux9_input import USING, run_preparation, standard_input
from lux9_numbers import number_of
from lux9_output import BUFFER_BYTES, NotJson, write_result

OBJECTS_BETWEEN_COLLECTIONS = 50_000
FRAMES_MAX = 4
# With its places, a message must fit the 16 KiB that the node keeps of a run's standard error.
ERROR_BYTES_MAX = 15000
PARSERS = {"string": str, "integer": int, "number": number_of, "boolean": lambda text: text == "true"}


class Run:
    def run(self):
        script = json.loads(os.environ["LUX9_SCRIPT"])
        prepare(script)
        try:
            if "LUX9_COMPILE" in os.environ:
                write_result(bytecode_of(script["sources"]))
            elif "LUX9_LOAD_ONLY" in os.environ:
                load(script["main"])
            else:
                translate_input(load(script["main"]), script["types"])
        except SystemExit as stop:
            fail(stop.code if isinstance(stop.code, str) else f"The script exited with {stop.code or 0} before its result")
        except BaseException as error:
            fail(describe(error))
        sys.stderr.flush()


def prepare(script):
    # componentize-py leaves it unbuffered, and each call leaves the sandbox.
    sys.stdin = open(0, "r", BUFFER_BYTES, "utf-8", closefd=False)
    # As console.log does in TypeScript, print() makes a note and cannot spoil the output.
    sys.stdout = sys.stderr
    sys.stderr.reconfigure(encoding="utf-8", errors="backslashreplace")
    lux9_imports.install(script["main"], script["sources"])


def bytecode_of(paths):
    """Yields the path, the size and the compressed bytecode of each file."""
    warnings.simplefilter("ignore")
    for path in paths:
        try:
            code = compile(lux9_imports.read_packed(path), path, "exec")
        except SyntaxError:
            # Packages have files that they never import. Importing this one reports the error.
            continue
        data = marshal.dumps(code)
        yield [lux9_imports.BYTECODE + path, len(data), binascii.b2a_base64(zlib.compress(data), newline=False).decode()]


def load(path):
    os.chdir(SCRIPT)
    # Under a fixed name, as the file may be called csv.py or clean-up.py.
    name = "__translator__"
    spec = importlib.util.spec_from_file_location(name, path)
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    # Imports make many objects and little garbage.
    thresholds = gc.get_threshold()
    gc.set_threshold(OBJECTS_BETWEEN_COLLECTIONS)
    spec.loader.exec_module(module)
    # A trial at installation has no further inputs.
    if "lux9_prepare" in vars(module) and "LUX9_LOAD_ONLY" not in os.environ:
        run_preparation(module.lux9_prepare)
    gc.freeze()
    gc.set_threshold(*thresholds)
    if not callable(getattr(module, "translate", None)):
        fail(f"{shown(path)} has no function translate: write def translate(input): return input.text()")
    return module.translate


def call(translate, types):
    parameters = {}
    for argument in sys.argv[1:]:
        name, sign, text = argument.partition("=")
        if not sign:
            fail(f"The argument {argument!r} has no name: write NAME=VALUE")
        if name in parameters:
            fail(f"The argument {name} was given twice")
        parameters[name] = PARSERS[types.get(name, "string")](text)
    if len(inspect.signature(translate).parameters) > 1:
        return translate(standard_input(), parameters)
    if parameters:
        fail(f"The script takes no parameters, but got {', '.join(parameters)}: write def translate(input, parameters)")
    return translate(standard_input())


def translate_input(translate, types):
    result = call(translate, types)
    if result is None:
        fail('translate() returned nothing: return the output, or "" for an empty file. print() only makes notes')
    try:
        write_result(result)
    except NotJson as error:
        fail(f"{place_of(result, translate)}{error}")


def place_of(result, translate):
    """The line of the last yield, or else the first line of the function."""
    if frame := getattr(result, "gi_frame", None):
        return f"{shown(frame.f_code.co_filename)}:{frame.f_lineno}: "
    code = getattr(translate, "__code__", None)
    return f"{shown(code.co_filename)}:{code.co_firstlineno}: " if code else ""


def describe(error):
    """The error with its place in the script. It is one line, as a failed read quotes the whole last line."""
    if isinstance(error, SyntaxError) and str(error.filename).endswith(".py"):
        return f"{shown(error.filename)}:{error.lineno}: {type(error).__name__}: {error.msg}"
    text = "out of memory" if isinstance(error, MemoryError) else str(error)
    if isinstance(error, ImportError):
        text = lux9_imports.explain(error)
    elif isinstance(error, OSError) and error.errno == errno.EROFS:
        text += ". A translator can write only below /tmp, and returns its output"
    # Jinja2 and its like add a frame for each line of a template, which is usually a further input.
    places = [
        f"{shown(frame.f_code.co_filename)}:{line}"
        for frame, line in traceback.walk_tb(error.__traceback__)
        if frame.f_code.co_filename.startswith((SCRIPT, USING))
    ]
    text = " ".join(line.strip() for line in text.splitlines())
    encoded, half = text.encode(errors="replace"), ERROR_BYTES_MAX // 2
    if len(encoded) > ERROR_BYTES_MAX:
        text = f"{encoded[:half].decode(errors='ignore')} … {encoded[-half:].decode(errors='ignore')}"
    message = ": ".join([*places[-1:], type(error).__name__, text])
    callers = ", ".join(reversed(places[-FRAMES_MAX:-1]))
    return f"{message} (called from {callers})" if callers else message


def shown(path):
    return path.removeprefix(SCRIPT + "/")


def fail(message):
    print(message, file=sys.stderr, flush=True)
    os._exit(1)


lux9_libc.install()
lux9_library.load()
tempfile.tempdir = "/tmp"
# Its own generator would ask for secure bytes, which costs a result its cache.
tempfile._RandomNameSequence.rng = random
# A collection would write to every object of the snapshot, and so copy its pages in each run.
gc.collect()
# Fills the gaps in the heap. Otherwise a run's new objects would land all over the snapshot, with the same effect.
PADDING = [bytes(size) for size in (400, 200, 100, 40, 8) for _ in range(2000)] + [object() for _ in range(20_000)]
gc.freeze()
