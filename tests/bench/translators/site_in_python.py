"""Runs a translator of the benchmark's site in python3: SCRIPT TEMPLATES FROM TO. It writes a page for each file in FROM."""

import pathlib
import runpy
import sys
import types

script, templates, source, target = sys.argv[1:]
functions = runpy.run_path(script)


def using(key):
    return templates


prepared = functions["lux9_prepare"](using) if "lux9_prepare" in functions else None
for path in pathlib.Path(source).iterdir():
    input = types.SimpleNamespace(text=path.read_text, using=using, prepared=prepared)
    pathlib.Path(target, path.name).write_text(functions["translate"](input))
