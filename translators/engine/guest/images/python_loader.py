"""
Loads a Python script so that another instance can go on with the same memory. The engine runs this file in the script's place.
It is no part of the interpreter, so that installed modules get images without a new build.

The host notices when a loading script reaches for its input, for random bytes or for a file. This file watches the things
of a run that the interpreter keeps in its own memory: the arguments, the variables, and the state of the module random.
"""

import json
import os
import random
import sys

import lux9_imports
import lux9_main
from lux9_imports import read_packed

# translators/script/split_interpreter.ts explains it.
DROP_HANDLES = -9999
SHARED_VARIABLES = (b"LUX9_USING", b"LUX9_USING_FILES", b"LUX9_LOAD_ONLY")

is_loading = True


def stop(dependence):
    """While the script loads, the host ends the instance here. It then loads the script as a part of each run."""
    if is_loading:
        read_packed(f"/lux9/stop/{dependence}")


class Arguments:
    """Stands for sys.argv. Only the program's name is the same in each run."""

    def __init__(self, name):
        self.name = name

    def __getitem__(self, index):
        return self.name if index == 0 else self.refuse()

    def __bool__(self):
        return True

    def refuse(self, *arguments):
        stop("uses sys.argv")

    __getattr__ = __len__ = __iter__ = __setitem__ = __delitem__ = __repr__ = __eq__ = __add__ = __radd__ = refuse
    __class__ = property(refuse)


class Variables(dict):
    """Stands for the contents of os.environ."""

    def __missing__(self, name):
        if name.startswith(b"LUX9_") and name not in SHARED_VARIABLES:
            stop("reads the variables of its run")
        raise KeyError(name)

    def __setitem__(self, name, value):
        if name.startswith(b"LUX9_"):
            stop("sets the variables of its run")
        super().__setitem__(name, value)

    def refuse(self):
        stop("lists os.environ")

    __iter__ = __len__ = items = refuse


def load_watched(script):
    arguments = sys.argv
    variables = os.environ._data
    generator = random._inst
    state_of_generator = generator.getstate
    first_state = state_of_generator()

    def getstate():
        stop("uses random numbers")
        return state_of_generator()

    # A script could otherwise draw numbers unnoticed, by saving and restoring the state.
    random.getstate = generator.getstate = getstate
    sys.argv = Arguments(arguments[0])
    references = sys.getrefcount(sys.argv)
    os.environ._data = os.environb._data = Variables(variables)

    lux9_imports.install(script["main"], script["sources"])
    function = lux9_main.load(script["main"])

    if state_of_generator() != first_state:
        stop("uses random numbers")
    if type(sys.argv) is not Arguments or sys.getrefcount(sys.argv) != references:
        stop("uses sys.argv")
    sys.argv = arguments
    os.environ._data = os.environb._data = dict(dict.items(os.environ._data))
    return function


def drop_handles():
    sys.stderr.flush()
    # A closed standard stream would be open again in the next instance.
    for descriptor in range(3):
        os.fstat(descriptor)
    read_packed("/lux9/loaded")
    if not os.isatty(DROP_HANDLES):
        stop("has an interpreter that cannot drop its handles")


def begin_run(script):
    sys.argv[:], variables = json.loads(read_packed("/lux9/run"))
    for name, value in variables:
        os.environ[name] = value
    seed_generator(int.from_bytes(read_packed("/lux9/seed"), "little"))


def translate(input):
    """The interpreter expects this function in the file that it loads."""


seed_generator = random.seed
del os.environ["LUX9_LOAD_ONLY"]
os.environ["LUX9_SCRIPT"] = read_packed("/lux9/script").decode()
loaded_function = load_watched(json.loads(os.environ["LUX9_SCRIPT"]))
lux9_main.prepare = begin_run
lux9_main.load = lambda path: loaded_function
# Fills the gaps in the heap. Otherwise a run's new objects would land all over the image, and each would copy a page.
PADDING = [bytes(size) for size in (400, 200, 100, 40, 8) for _ in range(500)]
drop_handles()
is_loading = False
