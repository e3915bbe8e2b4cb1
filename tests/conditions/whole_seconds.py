"""Changes files of a served disk twice within one second, and reads them through the node in between. See changes.sh."""
import os
import sys
import time
from pathlib import Path
from urllib.request import Request, urlopen


def get(name, **headers):
    headers["Authorization"] = f"Bearer {sys.argv[1]}"
    return urlopen(Request(f"http://127.0.0.1:8080/dav/disk/{name}", headers=headers))


def read_everywhere(name):
    return {Path(f"{top}/disk/{name}").read_text() for top in ("tree", "tree/x/head:1")}


get("warm")
for i in range(3):
    name = f"{i}.txt"
    os.makedirs(f"disk/photos/{i}")
    time.sleep(1.05 - time.time() % 1)
    Path(f"disk/photos/{i}/first").touch()
    Path(f"disk/{name}").write_text(f"old{i}\n")
    # The indexer reads the file meanwhile.
    time.sleep(0.4)
    os.listdir(f"tree/disk/photos/{i}")
    read_everywhere(name)
    etag = get(name).headers["ETag"]
    Path(f"disk/photos/{i}/second").touch()
    Path(f"disk/{name}").write_text(f"new{i}\n")

    assert read_everywhere(name) == {f"new{i}\n"}, read_everywhere(name)
    assert get(name, **{"If-None-Match": etag}).read().decode() == f"new{i}\n"
