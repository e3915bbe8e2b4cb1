/** True streams of a server, used through a mount and through a mount of an import. */
import assert from "node:assert/strict";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing, sh } from "./rig.ts";

/** `echo` returns what is written to it, after its offset. `readers` counts the reads that wait. */
const SERVER = `
import { EventEmitter, once } from "node:events";
import { files } from "lux9";
const written = new EventEmitter();
const pieces: string[] = [];
export default files({
  echo: {
    async *stream({ signal }) {
      while (true) {
        while (pieces.length === 0) await once(written, "piece", { signal });
        yield pieces.shift()!;
      }
    },
    writeBytes(data, offset) {
      pieces.push(offset + " " + new TextDecoder().decode(data));
      written.emit("piece");
    },
  },
  readers: () => String(written.listenerCount("piece")),
  ctl: { read: () => "text", write() {} },
});`;

const CLIENT = `
import errno, os, select, signal, sys, threading, time
signal.alarm(120)
os.chdir(sys.argv[1])
fd = os.open("echo", os.O_RDWR)
assert open("readers").read() == "0", "an open must not consume"
got = []
reader = threading.Thread(target=lambda: got.append(os.read(fd, 100)))
reader.start()
while open("readers").read() == "0": time.sleep(0.01)
os.write(fd, b"one")
reader.join()

os.set_blocking(fd, False)
try: got.append(os.read(fd, 100))
except BlockingIOError: pass
assert select.select([fd], [fd], [], 0) == ([], [fd], [])
os.write(fd, b"two")
select.select([fd], [], [])
got.append(os.read(fd, 100))
try: os.lseek(fd, 0, os.SEEK_SET)
except OSError as error: got.append(errno.errorcode[error.errno])

with open("ctl", "r+") as ctl: got += [ctl.read(), ctl.seek(1), ctl.read()]
print(*got)`;

interopTest("fuse: a write to a stream goes on while a read waits", rigMissing("python3"), async () => {
  await using far = await Rig.start();
  await Deno.writeTextFile(`${far.folder}/echo.ts`, SERVER);
  await far.lux9("server", "add", "echo", `${far.folder}/echo.ts`, "--at", "/echo");
  await using near = await Rig.start([{ at: "/far", import: far.address }]);
  for (const [rig, path] of [[far, "/echo"], [near, "/far/echo"]] as const) {
    await using mount = await rig.mount();
    assert.equal(
      await sh('python3 -c "$1" "$2"', CLIENT, mount.directory + path),
      "b'0 one' b'3 two' ESPIPE text 1 ext",
    );
  }
});
