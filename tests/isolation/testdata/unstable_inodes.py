"""Mounts a FUSE file system of folders that have a new inode at each lookup, as 9p without a cache has. See <linux/fuse.h>."""
import ctypes
import errno
import itertools
import os
import struct
import sys

LOOKUP, FORGET, GETATTR, INIT, OPENDIR, RELEASEDIR, BATCH_FORGET = 1, 2, 3, 26, 27, 29, 42
FOLDER = struct.pack("=6Q10I", 1, 0, 0, 0, 0, 0, 0, 0, 0, 0o40755, 2, 0, 0, 0, 0, 0)

device = os.open("/dev/fuse", os.O_RDWR)
options = f"fd={device},rootmode=40000,user_id=0,group_id=0"
if ctypes.CDLL(None).mount(b"unstable", sys.argv[1].encode(), b"fuse", 0, options.encode()) != 0:
    sys.exit("cannot mount")
print("mounted", flush=True)
for node in itertools.count(2):
    opcode, unique = struct.unpack_from("=4xIQ", os.read(device, 1 << 17))
    if opcode in (FORGET, BATCH_FORGET):
        continue
    reply = {
        INIT: struct.pack("=4I2HI", 7, 22, 0, 0, 0, 0, 4096),
        LOOKUP: struct.pack("=4Q2I", node, 0, 0, 0, 0, 0) + FOLDER,
        GETATTR: bytes(16) + FOLDER,
        OPENDIR: bytes(16),
        RELEASEDIR: b"",
    }.get(opcode)
    error = -errno.ENOSYS if reply is None else 0
    os.write(device, struct.pack("=IiQ", 16 + len(reply or b""), error, unique) + (reply or b""))
