"""host_changes.py FOLDER MOUNTED SEED STEPS: changes a host folder directly and through its mount, whose cache must follow before any lease ends."""
import os, random, shutil, stat, sys, time

folder, mounted, seed, steps = sys.argv[1:]
random.seed(int(seed))
PATIENCE_S = 30
NAMES = ["a", "b", "c"]
PATHS = NAMES + [f"{a}/{b}" for a in NAMES for b in NAMES] + [f"a/{a}/{b}" for a in NAMES for b in NAMES]


def look(path):
    """Without opening files, which always asks the node."""
    try:
        found = os.lstat(path)
        names = sorted(os.listdir(path)) if stat.S_ISDIR(found.st_mode) else None
        return found.st_mode, found.st_size, found.st_mtime_ns, names
    except OSError:
        return None


def append(path, _):
    with open(path, "a") as file:
        file.write("x" * random.randrange(1, 9))


CHANGES = [append] * 3 + [os.rename] * 4 + [lambda path, _: os.mkdir(path)] * 3 + [
    lambda path, _: os.unlink(path),
    lambda path, _: shutil.rmtree(path),
    lambda path, _: os.chmod(path, 0o700 + random.randrange(64)),
    lambda path, _: os.utime(path, (1, random.randrange(10**9))),
]

for step in range(int(steps)):
    root = mounted if random.randrange(4) == 0 else folder
    for _ in range(random.randrange(1, 20)):
        try:
            random.choice(CHANGES)(*(f"{root}/{random.choice(PATHS)}" for _ in range(2)))
        except OSError:
            pass
    deadline = time.monotonic() + PATIENCE_S
    while stale := [path for path in [".", *PATHS] if look(f"{mounted}/{path}") != look(f"{folder}/{path}")]:
        assert time.monotonic() < deadline, f"seed {seed}, step {step}: {stale} are stale"
        time.sleep(0.005)
