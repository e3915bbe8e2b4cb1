"""System calls that a shell cannot make: python3 calls.py DIR OTHER, where OTHER is DIR through a second mount."""
import ctypes
import errno
import fcntl
import mmap
import os
import shutil
import signal
import sqlite3
import struct
import subprocess
import sys
import tempfile
import time
import traceback
import unittest
from pathlib import Path

DIR, OTHER = sys.argv[1:3]
TRANSACTIONS = int(os.environ.get("TRANSACTIONS", 15))
# Less than the 60 s after which the kernel would ask again by itself.
PATIENCE_S = 40
libc = ctypes.CDLL(None, use_errno=True)


def start(work):
    pid = os.fork()
    if pid:
        return pid
    try:
        os._exit(work() or 0)
    except BaseException:
        traceback.print_exc()
        os._exit(255)


def code_of(pid):
    return os.WEXITSTATUS(os.waitpid(pid, 0)[1])


def errno_of(call, *args):
    try:
        call(*args)
        return 0
    except OSError as error:
        return error.errno


def opened(path, flags=0):
    return os.open(path, os.O_RDWR | os.O_CREAT | flags)


class Calls(unittest.TestCase):
    def setUp(self):
        self.here = Path(tempfile.mkdtemp(dir=DIR))
        self.there = Path(OTHER, self.here.name)
        os.chdir(self.here)

    def tearDown(self):
        os.closerange(3, 256)
        shutil.rmtree(self.here)

    def soon(self, is_so):
        deadline = time.monotonic() + PATIENCE_S
        while not is_so():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.005)

    def together(self, *works):
        self.assertEqual([code_of(pid) for pid in [start(work) for work in works]], [0] * len(works))

    def count_in(self, mode, *folders):
        db = sqlite3.connect("db")
        self.assertEqual(db.execute("pragma journal_mode=" + mode).fetchone(), (mode,))
        db.executescript("create table t(n integer primary key, pad); insert into t values(0, '')")
        db.close()

        def count(folder):
            db = sqlite3.connect(str(folder / "db"), timeout=300, isolation_level=None)
            for _ in range(TRANSACTIONS):
                db.executescript("begin immediate; insert into t select max(n) + 1, randomblob(900) from t; commit")
                time.sleep(0.002)

        self.together(*[lambda folder=folder: count(folder) for folder in folders])
        db = sqlite3.connect(str(self.there / "db"))
        self.assertEqual(db.execute("select max(n) from t").fetchone(), (2 * TRANSACTIONS,))
        self.assertEqual(db.execute("pragma integrity_check").fetchone(), ("ok",))
        db.close()

    def test_sqlite_with_wal_in_two_processes(self):
        self.count_in("wal", self.here, self.here)

    def test_the_index_of_a_wal_is_used_through_one_mount_at_a_time(self):
        # SQLite itself would retry this lock for ten seconds.
        def join(file):
            fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, 128)

        with open("db-shm", "w+") as first, open(self.there / "db-shm", "r+") as second:
            join(first)
            self.assertRaises(BlockingIOError, join, second)
            first.close()
            join(second)

    def test_sqlite_through_two_mounts(self):
        self.count_in("delete", self.here, self.there)

    def test_mapped_pages_of_an_appending_file_stay_in_place(self):
        fd = opened("f")
        os.write(fd, b"a" * 5000)
        fcntl.fcntl(fd, fcntl.F_SETFL, os.O_APPEND)
        with mmap.mmap(fd, 5000) as pages:
            pages[:2] = b"bb"
            pages.flush()
        os.pwrite(fd, b"end", 0)
        self.assertEqual((self.there / "f").read_bytes(), b"bb" + b"a" * 4998 + b"end")

    def test_append_can_be_switched_off(self):
        fd, reader = opened("f", os.O_APPEND), opened("f")
        os.write(fd, b"one")
        self.assertEqual(os.pread(reader, 9, 0), b"one")
        os.write(fd, b"two")
        fcntl.fcntl(fd, fcntl.F_SETFL, 0)
        os.pwrite(fd, b"O", 0)
        self.assertEqual(os.pread(reader, 9, 0), b"Onetwo")

    def test_rwf_append_follows_what_others_have_appended(self):
        fd, other = opened("f"), opened(self.there / "f", os.O_APPEND)
        os.write(other, b"one")
        fcntl.flock(fd, fcntl.LOCK_EX)
        os.pwritev(fd, [b"two"], 0, os.RWF_APPEND)
        self.assertEqual((self.there / "f").read_bytes(), b"onetwo")

    def test_sendfile_follows_what_others_have_appended(self):
        other = opened(self.there / "f", os.O_APPEND)
        os.write(other, b"one")
        fd, (_, sink) = os.open("f", os.O_RDONLY), os.pipe()
        os.write(other, b"two")
        self.soon(lambda: os.sendfile(sink, fd, 3, 9) == 3)

    def test_holes_are_found_and_mapped_pages_are_none(self):
        fd, mib = opened("f"), 1 << 20
        os.pwrite(fd, b"x" * mib, mib)
        os.ftruncate(fd, 9 * mib)
        self.assertEqual([os.lseek(fd, 0, os.SEEK_HOLE), os.lseek(fd, 0, os.SEEK_DATA)], [0, mib])
        self.assertEqual(os.lseek(fd, mib, os.SEEK_HOLE), 2 * mib)
        for offset, whence in (2 * mib, os.SEEK_DATA), (9 * mib, os.SEEK_HOLE), (-1, os.SEEK_DATA):
            self.assertEqual(errno_of(os.lseek, fd, offset, whence), errno.ENXIO)
        with mmap.mmap(fd, 0) as pages:
            pages[8 * mib] = 1
            self.assertIn(os.lseek(fd, 2 * mib, os.SEEK_DATA), range(2 * mib, 8 * mib + 1))

    def test_attributes_stay_listable(self):
        Path("f").touch()
        names = [("user.%d" % n).ljust(255, "x") for n in range(257)]
        taken = [name for name in names if errno_of(os.setxattr, "f", name, b"1") == 0]
        self.assertEqual((sorted(os.listxattr("f")), len(taken) < len(names)), (sorted(taken), True))

    def test_a_reader_misses_no_name_when_the_cached_listing_is_replaced(self):
        names = {("%d" % n).ljust(250, "x") for n in range(150)}
        for name in names:
            os.symlink("none", name)
        os.listdir()
        seen = set()
        for entry in os.scandir():
            seen.add(entry.name)
            if len(seen) == 10:
                for name in seen:
                    os.unlink(name)
                os.listdir()
        self.assertEqual(seen, names)

    def test_the_working_directory_follows_moves_by_others(self):
        os.makedirs("a/sub")
        os.chdir("a/sub")
        Path("f").write_text("kept")
        os.makedirs(self.there / "never/seen")
        for old, new, now in ("a", "b", "b/sub"), ("b", "never/seen/c", "never/seen/c/sub"), ("never/seen/c/sub", "d", "d"):
            os.rename(self.there / old, self.there / new)
            self.soon(lambda: os.readlink("/proc/self/cwd") == str(self.here / now))
            self.assertEqual((Path("f").read_text(), os.listdir()), ("kept", ["f"]))

    def test_record_locks(self):
        fd = opened("f")
        fcntl.lockf(fd, fcntl.LOCK_EX, 10, 5)

        def tried(folder, at):
            return code_of(start(lambda: errno_of(fcntl.lockf, opened(folder / "f"), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, at)))

        def holder(folder, pid):
            found = fcntl.fcntl(opened(folder / "f"), fcntl.F_GETLK, struct.pack("hhqqi4x", fcntl.F_RDLCK, 0, 0, 0, 0))
            self.assertEqual(struct.unpack("hhqqi4x", found), (fcntl.F_WRLCK, 0, 5, 10, pid))

        self.together(lambda: holder(self.here, os.getppid()), lambda: holder(self.there, 0))
        for folder, free in (self.here, 4), (self.there, 15):
            self.assertEqual([tried(folder, at) for at in (5, 14, free)], [errno.EAGAIN, errno.EAGAIN, 0])
        os.close(opened("f"))
        self.soon(lambda: tried(self.there, 5) == 0)

    def test_one_of_two_who_wait_for_each_other_is_told(self):
        fd = opened("f")

        def cross(mine, theirs):
            fcntl.lockf(fd, fcntl.LOCK_EX, 1, mine)
            os.mkdir(str(mine))
            self.soon(Path(str(theirs)).exists)
            return errno_of(fcntl.lockf, fd, fcntl.LOCK_EX, 1, theirs)

        both = [start(lambda: cross(0, 1)), start(lambda: cross(1, 0))]
        self.assertEqual(sorted(map(code_of, both)), [0, errno.EDEADLK])

    def test_flock_belongs_to_the_open_file_and_a_signal_ends_the_wait(self):
        fd, other = opened("f"), opened(self.there / "f")
        self.together(lambda: fcntl.flock(fd, fcntl.LOCK_EX))
        with Timer():
            self.assertEqual((libc.flock(other, fcntl.LOCK_EX), ctypes.get_errno()), (-1, errno.EINTR))
        os.close(fd)
        fcntl.flock(other, fcntl.LOCK_EX)

    def test_a_timer_interrupts_nothing_else(self):
        with Timer():
            self.assertEqual({libc.mkdir(b"%d" % n, 0o755) for n in range(100)}, {0})

    def test_cp_keeps_the_mode(self):
        Path("f").touch()
        os.chmod("f", 0o664)
        subprocess.check_call(["cp", "-a", "f", "copy"])
        self.assertEqual(os.stat("copy").st_mode & 0o777, 0o664)

    def test_rename_flags(self):
        for name in "ab":
            Path(name).write_text(name)
        rename = lambda to, flags: libc.renameat2(-100, b"a", -100, to, flags) and ctypes.get_errno()
        self.assertEqual([rename(b"b", 1), rename(b"b", 2), rename(b"c", 1)], [errno.EEXIST, errno.EINVAL, 0])
        self.assertEqual(Path("c").read_text() + Path("b").read_text(), "ab")

    def test_files_without_a_name(self):
        self.assertEqual(errno_of(os.open, ".", os.O_TMPFILE | os.O_RDWR), errno.EOPNOTSUPP)
        fd = opened("f")
        os.unlink("f")
        os.write(fd, b"kept")
        os.fchmod(fd, 0o600)
        self.assertEqual((os.fstat(fd).st_nlink, os.fstat(fd).st_mode & 0o777), (0, 0o600))
        self.assertEqual(Path("/proc/self/fd/%d" % fd).read_text(), "kept")

    def test_names_are_bytes(self):
        names = [b"gr\xf6\xdfe", b"gr\\xf6\\xdfe", b"a\nb", b"x" * 255]
        for name in names:
            os.symlink(name, name)
        self.assertEqual(sorted(os.listdir(bytes(self.there))), sorted(names))
        self.assertEqual([os.readlink(name) for name in names], names)

    def test_changes_of_others_reach_the_cache(self):
        writer = opened(self.there / "f")
        os.write(writer, b"one")
        reader = opened("f")
        self.assertEqual(os.pread(reader, 9, 0), b"one")
        os.pwrite(writer, b"other", 0)
        self.soon(lambda: os.pread(reader, 9, 0) == b"other")
        os.stat("f")
        os.fchmod(writer, 0o600)
        self.soon(lambda: os.stat("f").st_mode & 0o777 == 0o600)
        os.mkdir("d")
        for name in "fd":
            os.rename(self.there / name, self.there / (name + "2"))
            self.soon(lambda: not os.path.exists(name))

    def test_a_cached_name_does_not_harm_the_file_that_had_it(self):
        for harm in os.unlink, lambda f: Path(f).write_text(""), lambda f: os.truncate(f, 0), lambda f: os.rename(f, "g"):
            Path("f").write_text("precious")
            os.rename(self.there / "f", self.there / "backup")
            (self.there / "f").write_text("new")
            harm("f")
            self.assertEqual((self.there / "backup").read_text(), "precious")

    def test_a_file_that_is_replaced_all_the_time_is_always_there(self):
        def replace(folder):
            for n in range(30):
                (folder / "new").write_text("%04d" % n)
                os.rename(folder / "new", folder / "f")

        def read():
            for _ in range(60):
                self.assertEqual(len(Path("f").read_text()), 4)

        Path("f").write_text("none")
        for folder in self.here, self.there:
            self.together(lambda: replace(folder), read, read)


class Timer:
    """Sends a signal that has a handler every millisecond."""

    def __enter__(self):
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.setitimer(signal.ITIMER_REAL, 0.001, 0.001)

    def __exit__(self, *_):
        signal.setitimer(signal.ITIMER_REAL, 0)


unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
