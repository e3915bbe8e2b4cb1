"""watch.py FOLDER: prints each inotify event as "KIND NAME". Deno.watchFs would look at the paths, and change the kinds."""
import ctypes, os, struct, sys

KINDS = {0x2: "modify", 0x100: "create", 0x200: "remove", 0x400: "gone"}
libc = ctypes.CDLL(None)
fd = libc.inotify_init()
assert libc.inotify_add_watch(fd, sys.argv[1].encode(), sum(KINDS)) >= 0
print("watching", flush=True)
while data := os.read(fd, 65536):
    while data:
        _, mask, _, length = struct.unpack_from("iIII", data)
        name = data[16 : 16 + length].rstrip(b"\0").decode()
        print(KINDS.get(mask & 0xFFF, "other"), name or ".", flush=True)
        data = data[16 + length :]
