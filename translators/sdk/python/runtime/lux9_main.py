"""
The program of the Python interpreter. Its top level runs once, when componentize-py builds the interpreter, and Run.run at
each run. translators/script/python_module.ts describes the variable LUX9_SCRIPT.
"""

import collections.abc
import gc
import importlib.util
import inspect
import json
import marshal
import os
import random
import sys
import traceback
import warnings

import lux9_files
import lux9_library
from lux9_input import standard_input

SCRIPT = "/script"
PACKAGES = "/packages"
BUFFER_BYTES = 64 * 1024
FRAMES_MAX = 4
ERROR_CHARS_MAX = 250
PARSERS = {"string": str, "integer": int, "number": float, "boolean": lambda text: text == "true"}


class Run:
    def run(self):
        script = json.loads(os.environ["LUX9_SCRIPT"])
        prepare(script)
        try:
            if "LUX9_COMPILE" in os.environ:
                write_result(bytecode_of(script["files"]))
            elif "LUX9_LOAD_ONLY" in os.environ:
                load(script["main"])
            else:
                write_result(call(load(script["main"]), script["types"]))
        except SystemExit as stop:
            fail(stop.code if isinstance(stop.code, str) else f"The script exited with {stop.code or 0} before its result")
        except BaseException as error:
            fail(describe(error))
        sys.stderr.flush()


def prepare(script):
    lux9_files.FILES.update(script["files"])
    lux9_files.mount()
    sys.path[:] = [SCRIPT, lux9_library.FOLDER, PACKAGES]
    # componentize-py leaves it unbuffered, and each call leaves the sandbox.
    sys.stdin = open(0, "r", BUFFER_BYTES, "utf-8", closefd=False)
    # As console.log does in TypeScript, print() makes a note and cannot spoil the output.
    sys.stdout = sys.stderr
    sys.stderr.reconfigure(encoding="utf-8", errors="backslashreplace")
    random.seed(os.urandom(16))


def bytecode_of(files):
    warnings.simplefilter("ignore")
    compiled = {}
    for path in files:
        if not path.endswith(".py"):
            continue
        try:
            code = lux9_files.code_of(path)
        except SyntaxError:
            # Packages have files that they never import. Importing this one reports the error.
            continue
        compiled[path + "c"] = lux9_files.pack(marshal.dumps(code))
    return compiled


def load(path):
    # Under a fixed name, as the file may be called csv.py or clean-up.py.
    name = "__translator__"
    spec = importlib.util.spec_from_file_location(name, path)
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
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


def write_result(result):
    if result is None:
        fail('translate() returned nothing: return the output, or "" for an empty file. print() only makes notes')
    with open(1, "wb", BUFFER_BYTES, closefd=False) as output:
        if isinstance(result, collections.abc.Iterator):
            for piece in result:
                output.write(bytes_of(piece, indent=None))
        else:
            output.write(bytes_of(result, indent=2))


def bytes_of(piece, indent):
    if isinstance(piece, str):
        return piece.encode()
    if isinstance(piece, (bytes, bytearray, memoryview)):
        return piece
    return json.dumps(piece, indent=indent, ensure_ascii=False, allow_nan=False).encode() + b"\n"


def describe(error):
    """The error with its place in the script. It is short, as a failed read quotes only the end of the message."""
    if isinstance(error, SyntaxError) and error.filename in lux9_files.FILES:
        return f"{shown(error.filename)}:{error.lineno}: {type(error).__name__}: {error.msg}"
    text = "out of memory" if isinstance(error, MemoryError) else str(error)
    if isinstance(error, ModuleNotFoundError) and error.name:
        text += ". " + import_advice(error.name.partition(".")[0])
    places = [
        f"{shown(frame.f_code.co_filename)}:{line}"
        for frame, line in traceback.walk_tb(error.__traceback__)
        if frame.f_code.co_filename.startswith(SCRIPT)
    ]
    message = ": ".join([*places[-1:], type(error).__name__, text[:ERROR_CHARS_MAX]])
    callers = ", ".join(reversed(places[-FRAMES_MAX:-1]))
    return f"{message} (called from {callers})" if callers else message


def import_advice(package):
    if package in sys.stdlib_module_names:
        return "Python for WebAssembly lacks this part of the standard library"
    if lux9_files.names_in(f"{PACKAGES}/{package}"):
        return "If that module is native code, use a package in pure Python"
    return "List its package in requirements.txt beside the script"


def shown(path):
    return path.removeprefix(SCRIPT + "/")


def fail(message):
    print(message, file=sys.stderr, flush=True)
    os._exit(1)


lux9_library.load()
# A collection would write to every object of the snapshot, and so copy its pages in each run.
gc.collect()
gc.freeze()
