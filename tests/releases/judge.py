"""Verifies a repository with python-tuf, and prints each target that it has downloaded: judge.py URL ROOT FOLDER TARGET…"""
import sys
from pathlib import Path

from tuf.ngclient import Updater

url, root, folder, *names = sys.argv[1:]
updater = Updater(folder, f"{url}/metadata/", folder, f"{url}/targets/", bootstrap=Path(root).read_bytes())
updater.refresh()
for name in names:
    print(Path(updater.download_target(updater.get_targetinfo(name))).read_text(), end="")
