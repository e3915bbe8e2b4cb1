"""Computed files and control files: python3 made_up.py MOUNT, where MOUNT shows a node's whole tree."""
import errno
import json
import mmap
import os
import select
import subprocess
import sys
import tempfile
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

MOUNT = Path(sys.argv[1])
PATIENCE_S = 60


def sent(fd):
    """All that sendfile(2) copies, without an fstat before it."""
    with tempfile.TemporaryFile() as target:
        while os.sendfile(target.fileno(), fd, os.fstat(target.fileno()).st_size, 1 << 20):
            pass
        target.seek(0)
        return target.read()


class MadeUp(unittest.TestCase):
    def setUp(self):
        os.chdir(tempfile.mkdtemp(dir=MOUNT / "volume"))

    def tearDown(self):
        os.closerange(3, 256)

    def test_a_slow_output_has_its_length_once_it_is_open(self):
        Path("slow.fn").write_text('text: "1"\npipe: "jq:reduce range(300000) as $i (0; . + 1)"\n')
        fd = os.open("slow", os.O_RDONLY)
        self.assertEqual((sent(fd), os.fstat(fd).st_size, os.lseek(fd, 0, os.SEEK_HOLE)), (b"300000\n", 7, 7))

    def test_readers_of_two_results_do_not_share_pages(self):
        Path("sorted.fn").write_text("from: input\npipe: sort\n")
        results = []
        for text in b"a long line\n" * 999, b"short\n":
            Path("input").write_bytes(text)
            results.append((os.open("sorted", os.O_RDONLY), text))
        for fd, text in results * 2:
            with mmap.mmap(fd, 0, mmap.MAP_PRIVATE, mmap.PROT_READ) as pages:
                self.assertEqual((sent(fd), pages[:], os.pread(fd, 99999, 0)), (text, text, text))

    def test_each_result_has_a_shared_mapping_of_its_own(self):
        Path("sorted.fn").write_text("from: input\npipe: sort\n")
        mappings = []
        for text in b"a long line\n" * 999, b"short\n", b"other\n", b"longer again\n" * 999:
            Path("input").write_bytes(text)
            mappings.append((mmap.mmap(os.open("sorted", os.O_RDONLY), 0, mmap.MAP_SHARED, mmap.PROT_READ), text))
        for pages, text in mappings:
            with pages:
                self.assertEqual(pages[:], text)

    def test_a_finished_result_never_hides_the_next_one(self):
        Path("sorted.fn").write_text("from: input\npipe: sort\n")
        for text in b"first\n", b"other\n", b"a longer one\n", b"s\n":
            Path("input").write_bytes(text)
            # From the second open on, the result is finished, and the kernel keeps its attributes and pages.
            for _ in range(3):
                with open("sorted", "rb", buffering=0) as file:
                    self.assertEqual((os.fstat(file.fileno()).st_size, file.read()), (len(text), text))
                self.assertEqual(os.stat("sorted").st_size, len(text))

    def test_members_of_an_archive_follow_it_and_log_no_error(self):
        view = MOUNT / "x/zip" / Path.cwd().relative_to(MOUNT) / "a.zip"
        for text in b"first", b"other", b"a longer one":
            with zipfile.ZipFile("a.zip", "w", zipfile.ZIP_DEFLATED) as archive:
                for name in "abc":
                    archive.writestr(name, text)
            self.assertEqual([(view / name).read_bytes() for name in "abca"], [text] * 4)
        self.assertNotIn("is not open", (MOUNT / "log/errors").read_text())

    def test_concurrent_readers_get_the_whole_of_each_new_result(self):
        Path("sorted.fn").write_text("from: input\npipe: sort\n")
        with ThreadPoolExecutor(4) as threads:
            for turn, lines in enumerate([900, 3, 3, 0, 5000, 1]):
                text = b"turn %d\n" % turn * lines
                Path("input").write_bytes(text)
                self.assertEqual(set(threads.map(Path.read_bytes, [Path("sorted")] * 8)), {text})

    def test_each_reader_of_a_control_file_gets_its_own_text(self):
        def read(_):
            with open(MOUNT / "status.json", "rb", buffering=0) as file:
                text = sent(file.fileno())
                self.assertEqual((text, len(text)), (file.read(), os.fstat(file.fileno()).st_size))
                self.assertIn("fids", json.loads(text))

        with ThreadPoolExecutor(4) as threads:
            list(threads.map(read, range(40)))

    def test_no_listed_control_file_is_sent_as_empty(self):
        for path in *MOUNT.glob("quota/*/*/*"), *MOUNT.glob("translators/built-in/wc/stat*"), MOUNT / "ns":
            self.assertNotEqual(sent(os.open(path, os.O_RDONLY)), b"", path)

    def test_a_read_that_would_wait_heeds_o_nonblock_and_poll(self):
        fd = os.open(MOUNT / "log/events", os.O_RDONLY)
        os.set_blocking(fd, False)
        waiter = select.epoll()
        waiter.register(fd, select.EPOLLIN | select.EPOLLET)
        with self.assertRaises(OSError) as raised:
            for _ in range(100):
                os.read(fd, 9999)
        self.assertEqual(raised.exception.errno, errno.EAGAIN)
        os.mkdir("awaited")
        text = b""
        while b"/awaited" not in text:
            self.assertTrue(waiter.poll(PATIENCE_S))
            while select.select([fd], [], [], 0)[0]:
                text += os.read(fd, 7)
        waiter.close()

    def test_a_fn_file_is_a_recipe_only_while_it_reads_like_one(self):
        for text, names in ("\\entry{open}{3}\n", []), ("text: a\npipe: sort\n", ["manual"]), ("", []):
            Path("manual.fn").write_text(text)
            self.assertEqual((os.listdir(), os.path.exists("manual")), (names + ["manual.fn"], bool(names)))
        Path("manual").write_text("stored")

    def test_the_whole_tree_can_be_copied_and_df_shows_it(self):
        with tempfile.TemporaryDirectory() as target:
            copy = subprocess.run(["cp", "-a", MOUNT, target], capture_output=True, text=True)
            self.assertEqual((copy.returncode, copy.stderr), (0, ""))
        self.assertEqual(os.statvfs(MOUNT).f_blocks, os.statvfs(MOUNT / "data").f_blocks)
        self.assertGreater(os.statvfs(MOUNT).f_blocks, 0)


unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
