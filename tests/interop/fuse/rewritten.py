"""rewritten.py READ_PATH WRITE_PATH SECONDS: reads a file while it is rewritten in several ways. Prints what went wrong."""
import collections, os, sys, time

read_path, write_path, seconds = sys.argv[1], sys.argv[2], float(sys.argv[3])
TEXTS = [b"v0\n", b"v1000\n", b"x" * 9000]


def write(flags, text, cuts=False):
    fd = os.open(write_path, flags | os.O_CREAT)
    if cuts:
        os.ftruncate(fd, 0)
    os.write(fd, text)
    os.close(fd)


WRITERS = {
    "overwrite": lambda i: write(os.O_WRONLY | os.O_TRUNC, TEXTS[i % 3]),
    "ftruncate": lambda i: write(os.O_RDWR, TEXTS[i % 3], cuts=True),
    "append": lambda i: write(os.O_WRONLY | os.O_APPEND, b"line\n"),
}


def read_anew(_):
    fd = os.open(read_path, os.O_RDONLY)
    try:
        return os.read(fd, 65536)
    finally:
        os.close(fd)


def read_open(fd):
    return os.pread(fd, 65536, 0)


paths = read_path, write_path
for name, writer in WRITERS.items():
    for reader in read_anew, read_open:
        read_path, write_path = (f"{path}-{name}-{reader.__name__}" for path in paths)
        write(os.O_WRONLY | os.O_TRUNC, b"first\n")
        fd = os.open(read_path, os.O_RDONLY) if reader is read_open else None
        end, wrong = time.time() + seconds, collections.Counter()
        child = os.fork()
        if child == 0:
            # A process may not truncate a file that it reads in another mount.
            if fd is not None:
                os.close(fd)
            i = 0
            while time.time() < end:
                writer(i := i + 1)
            os._exit(0)
        while time.time() < end:
            try:
                if 0 in reader(fd):
                    wrong["NUL"] += 1
            except OSError as error:
                wrong[error.strerror] += 1
        assert os.waitpid(child, 0)[1] == 0
        if wrong:
            print(name, reader.__name__, dict(wrong))
