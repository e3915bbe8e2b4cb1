"""Types into `lux9 cpu NODE`, given as the arguments, on a terminal. Prints ok, or fails with the screen."""
import fcntl, os, pty, re, select, struct, sys, termios


def start(*more):
    pid, fd = pty.fork()
    if pid == 0:
        resize(0, 30, 100)
        os.execv(sys.argv[1], [*sys.argv[1:], *more])
    return pid, fd


def resize(fd, rows, columns):
    fcntl.ioctl(fd, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))


def expect(fd, typed, pattern):
    os.write(fd, typed.encode())
    screen = ""
    while not (found := re.search(pattern, screen)):
        try:
            assert select.select([fd], [], [], 50)[0]
            screen += os.read(fd, 4096).decode()
        except (AssertionError, OSError):
            sys.exit(f"No {pattern!r} in {screen!r}")
    return found


def exit_code(pid):
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


pid, fd = start()
expect(fd, "", r"[$#] $")
expect(fd, "KEPT=4$((1+1)); stty size\r", "30 100")
resize(fd, 40, 120)
expect(fd, "until [ \"$(stty size)\" = '40 120' ]; do sleep .05; done; echo re''sized\r", "resized")
expect(fd, "sh -c \"echo sle''eping; exec sleep 1000\"\r", "sleeping")
expect(fd, "\x03", r"[$#] $")
expect(fd, "echo code $?\r", "code 130")
job = expect(fd, "\r~d", r"--attach (\d+)\r\n")[1]
assert exit_code(pid) == 0

pid, fd = start("--attach", job)
expect(fd, "echo kept $KEPT\r", "kept 42")
expect(fd, "exit 5\r", "exit")
assert exit_code(pid) == 5
print("ok")
