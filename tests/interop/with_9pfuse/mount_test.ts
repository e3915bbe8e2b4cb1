/** The parts of `lux9 mount --with 9pfuse` that need the kernel: appends, special files, messages, listings and restarts. */
import assert from "node:assert/strict";
import { mountsWithoutMaxRead } from "../../../cli/mount/ninepfuse/mount_entry.ts";
import { LAUNCHER } from "../../../os/mod.ts";
import { until } from "../../support/slowness.ts";
import { mustRun, run, which } from "../command.ts";
import { interopTest } from "../interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "../ninepfuse.ts";
import { startNode } from "../server.ts";
import { Launcher } from "../../../cli/mount/ninepfuse/launcher.ts";
import { measureReadBytes } from "../../../cli/mount/ninepfuse/read_size.ts";
import { mountWith9pfuse } from "./rig.ts";

/** Scripts that must print the same on a disk. The program knows the file as $F, and another client knows it as $FAR. */
const WRITERS = {
  "beside an open log": "exec 3>>$F; echo a >&3; echo b >>$FAR; echo c >&3; echo d >>$FAR; echo e >&3",
  "to a log that was truncated": "echo old >$FAR; exec 3>>$F; echo a >&3; : >$FAR; echo b >&3; echo c >&3",
  "by >, which does not append": "echo old >$FAR; exec 3>$F; echo a >&3; echo bbbb >>$FAR; echo c >&3",
  "into the hole before another's part":
    "exec 3>$F; echo later | dd of=$FAR bs=6 seek=1 conv=notrunc status=none; echo first >&3",
  "at an offset of its own":
    "echo 1234 >$FAR; exec 3<>$F; echo more >>$FAR; echo x >&3; echo yy >&3; echo z >&3",
};

/** Lists a folder with the buffer of musl's readdir, and prints the number of different names. */
const SMALL_BUFFER = `
import ctypes, os, sys
fd, buffer, names = os.open(sys.argv[1], os.O_RDONLY), ctypes.create_string_buffer(2048), set()
while (size := ctypes.CDLL(None).getdents64(fd, buffer, 2048)) > 0:
    at = 0
    while at < size:
        names.add(buffer.raw[at + 19:].split(b"\\0")[0])
        at += int.from_bytes(buffer.raw[at + 16:at + 18], sys.byteorder)
print(len(names - {b".", b".."}))`;

const missing = ninepfuseMissing() ?? (which("python3") ? undefined : "needs python3");

interopTest("lux9 mount --with 9pfuse", missing, async (t) => {
  await using stack = new AsyncDisposableStack();
  const home = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  let node = await startNode({ home });
  stack.defer(async () => await node[Symbol.asyncDispose]());
  const { folder, tree, warnings } = stack.use(await mountWith9pfuse(node.socket!));
  const host = node.hostFolder!;
  const env = { LC_ALL: "C", HOST: host };
  const sh = (script: string, more = {}) =>
    mustRun("sh", ["-ec", script], { cwd: folder, env: { ...env, ...more } });
  const fails = async (script: string, complaint: RegExp) => {
    const { code, stderr } = await run("sh", ["-ec", script], { cwd: folder, env });
    assert.notEqual(code, 0, script);
    assert.match(stderr, complaint);
  };

  await t.step("writers give the same file as on a disk", async () => {
    for (const [i, [name, script]] of Object.entries(WRITERS).entries()) {
      const play = (F: string, FAR: string) => sh(`${script}; od -c $FAR`, { F, FAR });
      assert.equal(await play(`tree/data/w${i}`, `${host}/w${i}`), await play(`w${i}`, `w${i}`), name);
    }
  });

  await t.step("a file with another program's byte-range lock can only be read", async () => {
    const locking = (
      call: string,
      script: string,
    ) => `python3 -c 'import fcntl, os, sys; f = open("${host}/db", "r+"); fcntl.${call}(f, fcntl.LOCK_SH)
sys.exit(os.system("${script}") != 0)'`;
    await sh("echo text >$HOST/db");
    for (const write of [">", ">>", "<>"]) await fails(locking("lockf", `true ${write}tree/data/db`), /busy/);
    assert.equal(await sh(locking("lockf", "cat tree/data/db")), "text\n");
    await sh(locking("flock", "echo more >>tree/data/db"));
  });

  await t.step("programs that append to a new file at once all succeed", async () => {
    const script = `exec 2>&1; for f in 1 2 3 4 5; do for j in 1 2 3; do
      (for i in $(seq 15); do echo "$j $i" >>tree/data/new$f; done) & done; wait; done; cat $HOST/new? | wc -l`;
    assert.equal(await sh(script), "225\n");
  });

  await t.step(
    "an edit in the working directory shows at once by the absolute path, which git uses",
    async () => {
      // After a second, the kernel looks the folder up again, and 9pfuse gives it a second inode for each file.
      const script = `mkdir tree/data/work; cd tree/data/work; echo one >f; sleep 1.1
      stat -c %s "$PWD/f"; echo two >>f; stat -c %s "$PWD/f"`;
      assert.equal(await sh(script), "4\n8\n");
    },
  );

  await t.step("a write that may be an append, but is no line of text, fails", async () => {
    // The shell's own printf calls no fstat, from which the kernel would learn the new length.
    await fails(
      "exec 3>>tree/data/raw; echo theirs >>$HOST/raw; printf mine >&3",
      /I\/O error|Stale file handle/,
    );
    assert.equal(await sh("cat $HOST/raw"), "theirs\n");
  });

  await t.step("special files neither hang nor fail copies, and mv keeps them", async () => {
    await sh(`mkdir -p $HOST/p/sub $HOST/q; cd $HOST/p; echo text >file; mkfifo pipe
      ln -s ../file sub/link; ln -s sub folder; ln -s nowhere dangling; ln -s "$PWD/file" absolute`);
    assert.equal(
      await sh(
        "cp -r tree/data/p copy; tar cf a.tar tree/data/p; grep -r text tree/data/p copy | sort; ls copy",
      ),
      "copy/file:text\ncopy/sub/link:text\ntree/data/p/file:text\ntree/data/p/sub/link:text\nfile\nsub\n",
    );
    await fails("cat tree/data/p/pipe", /Permission denied/);
    await fails("mv tree/data/p/dangling tree/data/q", /Permission denied/);
    await fails("mv tree/data/p/sub/link tree/data/p/file", /same file/);
    await fails("mv tree/data/p tree/data/q", /cannot remove/);
    await fails("mv tree/data/p moved", /Permission denied/);
    await sh("test -L $HOST/p/sub/link; rm -r $HOST/p/sub");
    assert.equal(await sh("ls $HOST/p; cat $HOST/q/p/sub/link"), "absolute\ndangling\nfolder\npipe\ntext\n");
    await fails("rm -r tree/data/p", /File exists/);
    await sh("rm -r tree/data/p; test ! -e $HOST/p");
  });

  await t.step("mv to another folder does not turn a link into a copy in silence", async () => {
    await sh("mkdir -p $HOST/m/to; cd $HOST/m; echo text >file; ln -s file link; ln -s file read");
    await fails("mv tree/data/m/link tree/data/m/to", /cannot remove.*busy/);
    assert.equal(await sh("readlink $HOST/m/link"), "file\n");
    await sh("cd tree/data/m; rm link; cat read >/dev/null; touch new; rm read");
    assert.equal(await sh("ls $HOST/m"), "file\nnew\nto\n");
  });

  await t.step("mv to another folder keeps a file that is open for writing", async () => {
    const script = `cd tree/data; mkdir old; exec 3>>x.log; echo one >&3; echo two >>x.log
      mv x.log old 2>&1 || echo three >&3; cat x.log`;
    assert.match(await sh(script), /cannot remove.*busy\none\ntwo\nthree\n$/);
    await sh("cd tree/data; mv x.log old; exec 3>>y.log; cat y.log; touch other; rm y.log");
    assert.equal(await sh("cat $HOST/old/x.log; test ! -e $HOST/x.log"), "one\ntwo\nthree\n");
  });

  await t.step("one warning names git and the manual", () => {
    assert.match(warnings, /^lux9: .*\bgit\b.*reference\/mounting\.md#9pfuse\n$/);
  });

  await t.step("a 9pfuse that cannot fill a page of memory is refused", async () => {
    await using launcher = new Launcher();
    await assert.rejects(measureReadBytes(launcher, 2 ** 21), /a page of memory has 2097152 here.*cut short/);
  });

  await t.step("a program that goes by the length gets the whole of a status file", async () => {
    await sh(
      `python3 -c 'import shutil; shutil.copyfile("tree/ns", "ns")'; test -s ns; cat tree/ns | cmp - ns`,
    );
  });

  await t.step("a failure of the disk is an I/O error", async () => {
    await fails("truncate -s 1E tree/data/huge", /Input\/output error/);
  });

  await t.step("a log in a served folder keeps the lines that a program appends directly", async () => {
    const script = `echo first >$HOST/busy; (for i in $(seq 20000); do echo there $i >>$HOST/busy; done) &
      for i in $(seq 300); do echo here $i; done >>tree/data/busy; wait
      grep -cE '^(first|t?here [0-9]+)$' $HOST/busy`;
    assert.equal(await sh(script), "20301\n");
  });

  await t.step("a log on another node keeps the lines that a program appends there", async () => {
    await using far = await startNode();
    await mustRun(LAUNCHER, ["import", `unix!${far.socket}`, "/far", "--home", home]);
    const script = `echo first >$LOG; (for i in $(seq 300); do echo there $i >>$LOG; sleep 0.002; done) &
      for i in $(seq 300); do echo here $i; done >>tree/far/data/log; wait
      grep -cE '^(first|t?here [0-9]+)$' $LOG; sort -u $LOG | wc -l`;
    assert.equal(await sh(script, { LOG: `${far.hostFolder}/log` }), "601\n601\n");
    // A draft must not be split between two handles.
    const rule = "  - { deny: read, who: none, path: /data/a }";
    await sh(`(echo rules:; echo '${rule}') >tree/far/policies/p.yaml`);
    await until(
      "the policy",
      async () => await sh("cat tree/far/policies/p.yaml || true") === `rules:\n${rule}\n`,
    );
    await mustRun(LAUNCHER, ["unmount", "/far", "--home", home]);
  });

  await t.step("rm -r removes a link that it reaches after its target", async () => {
    await sh(`mkdir -p $HOST/r/a $HOST/r/b; cd $HOST/r; touch a/f b/f; ln -s ../b/f a/l; ln -s ../a/f b/l`);
    await sh("rm -r tree/data/r; test ! -e $HOST/r");
  });

  await t.step("a small buffer lists all names", async () => {
    await sh("mkdir $HOST/many; cd $HOST/many; seq -f file-%g 300 | xargs touch");
    assert.equal(await mustRun("python3", ["-c", SMALL_BUFFER, `${tree}/data/many`]), "300\n");
  });

  await t.step("each read of a queue returns one message, and does not acknowledge it", async () => {
    await mustRun(LAUNCHER, ["server", "add", "queue", "--at", "/queue", "--home", home]);
    const script = `mkdir tree/queue/q; for n in 4095 8191 4999; do printf "%$n"'s\\n' >message
      "$LUX9" put --home "$NODE" message /queue/q/send; done
      exec 3<tree/queue/q/receive; for i in 1 2 3; do dd bs=64k count=1 status=none <&3 | wc -c; done
      cut -d ' ' -f 2-5 tree/queue/q/status`;
    assert.equal(await sh(script, { LUX9: LAUNCHER, NODE: home }), "4096\n8192\n5000\nready 0 held 1\n");
  });

  await t.step("doctor finds only a mount without max_read", async () => {
    await using plain = await mountFuse(`unix!${node.socket}`);
    assert.deepEqual([plain.directory, tree].map((path) => mountsWithoutMaxRead().includes(path)), [
      true,
      false,
    ]);
  });

  await t.step("the mount refuses writes while its node is down, and returns with it", async () => {
    await node[Symbol.asyncDispose]();
    await fails("mkdir -p tree/data/new", /not connected|connection abort/);
    await fails("mkdir -p tree/data/new", /not connected/);
    node = await startNode({ home });
    await until("the mount returns", async () => (await run("ls", [`${tree}/data/raw`])).code === 0);
    assert.match(await mustRun(LAUNCHER, ["mount", "--with", "9pfuse", "--home", home, tree]), /is mounted/);
    await mustRun(LAUNCHER, ["umount", tree]);
    assert.equal(await sh("ls -A tree"), "");
    // Another test's mount namespace may have a copy of the mount. Removing the folder detaches it.
    await Deno.remove(tree);
    await until("the daemon ends", async () => (await run("pgrep", ["-f", tree])).code === 1);
  });
});
