"""inotify.py WATCHED OTHER [--allow-stale]: changes through the mount OTHER raise events in the mount WATCHED, and stay as they were made."""
import ctypes, os, select, struct, sys

MODIFY, CREATE, DELETE, ISDIR = 0x2, 0x100, 0x200, 0x40000000
watched, other, *allows_stale = sys.argv[1:]
os.chdir(other)


def write(name, text):
    with open(name, "w") as file:
        file.write(text)


def expect(*wanted):
    left = set(wanted)
    while left:
        assert select.select([fd], [], [], 120)[0], f"no event {left}"
        data = os.read(fd, 65536)
        while data:
            _, mask, _, length = struct.unpack_from("iIII", data)
            left.discard((mask, data[16 : 16 + length].rstrip(b"\0").decode()))
            data = data[16 + length :]


# A file that another node changed just before the watch began may raise an event, so the caller may make it earlier.
if not os.path.exists("old"):
    write("old", "never looked at through the watched mount")
libc = ctypes.CDLL(None)
fd = libc.inotify_init()
assert libc.inotify_add_watch(fd, watched.encode(), MODIFY | CREATE | DELETE) >= 0

write("new", "one")
os.mkdir("folder")
expect((CREATE, "new"), (CREATE | ISDIR, "folder"))
assert open(f"{watched}/new").read() == "one" and os.listdir(f"{watched}/folder") == []

write("old", "two")
time = os.stat("old").st_mtime_ns
expect((MODIFY, "old"))
assert os.stat(f"{watched}/old").st_mtime_ns == time

# Also a name that a program has found before its event is raised, and one that is gone by then.
os.mkdir("entered")
while allows_stale and not os.path.isdir(f"{watched}/entered"):
    pass
os.chdir(f"{watched}/entered")
write(f"{other}/brief", "")
os.unlink(f"{other}/brief")
expect((CREATE | ISDIR, "entered"), (CREATE, "brief"), (DELETE, "brief"))
assert os.getcwd() == f"{watched}/entered"
os.chdir(other)
os.rmdir("entered")

os.rename("new", "moved")
os.rmdir("folder")
expect((DELETE, "new"), (CREATE, "moved"), (DELETE | ISDIR, "folder"))

# A removal that is replayed late must not take the next file of that name.
for turn in range(200):
    os.unlink("moved")
    write("moved", str(turn))
os.mkdir("last")
expect((CREATE | ISDIR, "last"))
assert open(f"{watched}/moved").read() == "199"
assert sorted(os.listdir(watched)) == ["last", "moved", "old"]
