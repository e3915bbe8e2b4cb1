"""A translator that evaluates its input. With python3, it evaluates its argument."""

import configparser, datetime, errno, glob, io, locale, os, pathlib, shutil, statistics, sys, tempfile, time

lux9_files = ["declared/"]


def temporary_files():
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree("declared", f"{folder}/a/b")
        os.chdir(folder)
        pathlib.Path("ü").write_text("größe" * 20_000)
        with open("ü", "a") as file:
            file.write("end")
        with open("ü", "r+b") as file:
            file.seek(-6, os.SEEK_END)
            yield file.read()
            file.truncate(4)
        os.rename("ü", "a/moved")
        os.link("a/moved", "hard")
        os.symlink("a/moved", "soft")
        os.utime("soft", ns=(1, 5_000_000_007))
        yield os.readlink("soft"), os.path.samefile("hard", "a/moved"), os.stat("hard").st_mtime_ns, open("soft").read()
        shutil.copy("hard", "copy")
        yield sorted(glob.glob("**", recursive=True))
        for call, *args in (os.mkdir, "a"), (os.rmdir, "a"), (open, "a"), (open, "hard/x"), (open, "hard", "x"), (open, "no"):
            try:
                call(*args)
            except OSError as error:
                yield errno.errorcode[error.errno]
    yield os.path.exists(folder)


def archived():
    import tarfile

    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder, "a")
        path.write_text("x")
        before = path.stat().st_mtime
        time.sleep(0.03)
        path.write_text("y")
        with tarfile.open(f"{folder}/a.tar", "w") as archive:
            mode = archive.gettarinfo(path).mode & 0o700
            path.chmod(0o750)
            return mode, os.stat(shutil.copy2(path, f"{folder}/b")).st_mode, path.stat().st_mtime > before


def database():
    import sqlite3
    with tempfile.NamedTemporaryFile() as file:
        sqlite3.connect(file.name).executescript("create table t (n); insert into t values (7)")
        return sqlite3.connect(file.name).execute("select n from t").fetchall()


def dates():
    moment = datetime.datetime(2025, 3, 4, 7, 6, 5)
    for flag in "", "-", "_", "0", "^", "#", "5":
        yield moment.strftime("|".join(f"%{flag}{letter}" for letter in "aAbBcCdDeFgGhHIjklmMnpPrRsStTuUVwWxXyY"))
    yield time.strftime("%Z %z %Ey %Od %Q 年 %%l 100%", moment.timetuple()[:8] + (0,))


def settings():
    return configparser.ConfigParser().read(pathlib.Path(__file__).with_name("settings.ini"))


def written(file, data):
    file.write(data)
    return file


def translate(input):
    return eval(input.text())


if __name__ == "__main__":
    sys.stdout.write(eval(sys.argv[1]))
