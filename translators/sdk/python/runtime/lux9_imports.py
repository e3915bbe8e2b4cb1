"""Makes import use the standard library inside the snapshot, and the bytecode that the build has packed."""

import binascii
import functools
import importlib.machinery
import importlib.metadata
import importlib.util
import json
import marshal
import os
import pkgutil
import re
import sys
import traceback
import zlib

from wit_world.imports import packed

import lux9_library

SCRIPT = "/script"
PACKAGES = "/packages"
BYTECODE = "/bytecode"
NATIVE_PACKAGES = "/native.json"

Loader = importlib.machinery.SourceFileLoader
read_file = Loader.get_data
list_for_metadata = importlib.metadata.FastPath.children
# A search for plugins must not give a notice about listing the script's folder.
importlib.metadata.FastPath.children = lambda path: [] if path.root == SCRIPT else list_for_metadata(path)
# Freeing these in each run would write to many pages of the snapshot.
finders_of_build = sys.path_importer_cache


def install(main, sources):
    """`sources` has the paths of the user's own modules."""

    def finder_for(folder):
        if is_within(folder, lux9_library.FOLDER):
            return Finder(folder, lux9_library.SOURCES)
        if is_within(os.path.abspath(folder), SCRIPT):
            return Finder(os.path.abspath(folder), sources)
        return folder_finder(folder)

    sys.path[:] = [SCRIPT, lux9_library.FOLDER, PACKAGES]
    sys.path_hooks[:] = [finder_for]
    sys.path_importer_cache = {}
    Loader.get_data = get_data
    Loader.get_code = get_code
    for path in sources:
        if path != main:
            unload_namesake(path)


class Finder:
    """Finds modules among known paths. A search of the script's folder would give notes about files that were not packed."""

    def __init__(self, folder, paths):
        self.path = folder
        self.paths = paths

    def find_spec(self, name, target=None):
        if spec := module_in(self.path, name, self.paths.__contains__):
            return spec
        base = os.path.join(self.path, name.rpartition(".")[2])
        prefix = base + "/"
        if self.paths is lux9_library.SOURCES or not any(path.startswith(prefix) for path in self.paths):
            return None
        namespace = importlib.machinery.ModuleSpec(name, None)
        namespace.submodule_search_locations = [base]
        return namespace

    def iter_modules(self, prefix=""):
        return pkgutil.iter_importer_modules(folder_finder(self.path), prefix)


class FolderFinder(importlib.machinery.FileFinder):
    """Tries the packed bytecode first, which takes fewer calls of the host than a search of the folder."""

    def find_spec(self, name, target=None):
        return module_in(self.path, name, bytecode_of) or super().find_spec(name, target)


def module_in(folder, name, exists):
    base = os.path.join(folder, name.rpartition(".")[2])
    path = next(filter(exists, (base + "/__init__.py", base + ".py")), None)
    return path and importlib.util.spec_from_file_location(name, path)


def folder_finder(folder):
    return FolderFinder(folder, (Loader, [".py"]))


def is_within(path, folder):
    return path == folder or path.startswith(folder + "/")


def read_packed(path):
    return binascii.a2b_base64(packed.read_base64(path))


@functools.lru_cache(maxsize=1)
def bytecode_of(path):
    return read_packed(f"{BYTECODE}{path}")


def get_data(loader, path):
    source = lux9_library.SOURCES.get(path)
    return zlib.decompress(source) if source else read_packed(os.fspath(path)) or read_file(loader, path)


def get_code(loader, name):
    bytecode = bytecode_of(loader.path)
    return marshal.loads(bytecode) if bytecode else compile(get_data(loader, loader.path), loader.path, "exec")


def unload_namesake(path):
    """As in python3, the user's statistics.py wins over the library's, although that is loaded already."""
    name = path.removeprefix(SCRIPT + "/").removesuffix(".py").removesuffix("/__init__")
    spec = getattr(sys.modules.get(name), "__spec__", None)
    if spec is None or spec.origin in ("built-in", "frozen") or name == "encodings":
        return
    if re.search(rb"^def translate\b", read_packed(path), re.MULTILINE):
        print(f"Notice: {name}.py is a translator, so `import {name}` gives the standard library's module", file=sys.stderr)
        return
    for loaded in [one for one in sys.modules if one.partition(".")[0] == name]:
        del sys.modules[loaded]


def explain(error):
    """The text of an ImportError, with advice."""
    package = (error.name or "").partition(".")[0]
    # NumPy, for example, raises an error of its own, or first misses a native part of the library.
    importers = [frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_tb(error.__traceback__)]
    suspect = importers[-1].partition(".")[0] if not package or package in sys.stdlib_module_names else package
    native = json.loads(read_packed(NATIVE_PACKAGES) or "{}").get(suspect)
    if native:
        cause = str(error).strip().partition("\n")[0]
        return f"The package {native} has native code, which a translator cannot run: use one in pure Python ({cause})"
    if not isinstance(error, ModuleNotFoundError) or not package:
        return str(error)
    if package in sys.stdlib_module_names:
        return f"{error}. Python for WebAssembly lacks this part of the standard library"
    if package != error.name and os.path.isdir(f"{PACKAGES}/{package}"):
        return str(error)
    return f"{error}. List its package in requirements.txt beside the script, or your own file in lux9_files"
