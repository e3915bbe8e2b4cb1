"""Read-only files in memory: the standard library, the script and its packages. A component has no file system."""

import binascii
import builtins
import errno
import importlib.machinery
import importlib.util
import io
import marshal
import os
import stat
import sys
import tokenize
import zlib

# The contents of each file, as pack() returns them, by its absolute path. The bytecode of "a.py" is in "a.pyc".
FILES = {}


def pack(data):
    return binascii.b2a_base64(zlib.compress(data), newline=False).decode()


def read(path):
    packed = FILES.get(os.path.abspath(path))
    if packed is None:
        raise missing(path)
    return zlib.decompress(binascii.a2b_base64(packed))


def missing(path):
    return FileNotFoundError(errno.ENOENT, "A translator has only its inputs and the files of its packages", str(path))


def names_in(folder):
    prefix = os.path.join(os.path.abspath(folder), "")
    return sorted({path[len(prefix):].partition("/")[0] for path in FILES if path.startswith(prefix)})


def code_of(path):
    if path + "c" in FILES:
        return marshal.loads(read(path + "c"))
    return compile(read(path), path, "exec")


class Finder:
    """Finds the modules in one entry of sys.path, or in one package."""

    def __init__(self, folder):
        self.folder = folder

    def find_spec(self, name, target=None):
        base = os.path.join(self.folder, name.rpartition(".")[2])
        for path in (base + "/__init__.py", base + ".py"):
            if path in FILES:
                return importlib.util.spec_from_file_location(name, path)
        if not names_in(base):
            return None
        namespace = importlib.machinery.ModuleSpec(name, None)
        namespace.submodule_search_locations = [base]
        return namespace


def open_file(file, mode="r", buffering=-1, encoding=None, errors=None, newline=None, closefd=True, opener=None):
    if isinstance(file, int):
        return open_descriptor(file, mode, buffering, encoding, errors, newline, closefd, opener)
    if set(mode) & set("wax+"):
        raise OSError(errno.EROFS, "A translator cannot write files: return the output instead", str(file))
    stream = io.BytesIO(read(file))
    stream.name = os.fspath(file)
    return stream if "b" in mode else io.TextIOWrapper(stream, encoding or "utf-8", errors, newline)


def stat_file(path, **options):
    if os.path.abspath(path) in FILES:
        return os.stat_result((stat.S_IFREG | 0o444, 0, 0, 1, 0, 0, len(read(path)), 0, 0, 0))
    list_folder(path)
    return os.stat_result((stat.S_IFDIR | 0o555, 0, 0, 1, 0, 0, 0, 0, 0, 0))


def list_folder(path="."):
    names = names_in(path)
    if not names:
        raise missing(path)
    return names


open_descriptor = io.open


def mount():
    """Makes import use these files, and also the functions with which packages read their own data."""
    sys.path_hooks[:] = [Finder]
    sys.path_importer_cache.clear()
    importlib.machinery.SourceFileLoader.get_data = lambda loader, path: read(path)
    importlib.machinery.SourceFileLoader.get_code = lambda loader, name: code_of(loader.path)
    builtins.open = io.open = tokenize._builtin_open = open_file
    os.stat = os.lstat = stat_file
    os.listdir = list_folder
