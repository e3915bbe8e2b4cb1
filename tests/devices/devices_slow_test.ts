/** The drivers serial, block and sys of a real node, used by ordinary programs on a mount. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { O, Tree } from "../../9p/mod.ts";
import { Pty } from "../../servers/dev/testing/pty.ts";
import { Rig, rigMissing, sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { eventually } from "../support/slowness.ts";

interopTest("devices: serial, block and sys", rigMissing("mkfs.ext4", "debugfs"), async (t) => {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  await using tree = await Tree.dial(rig.address);
  const run = (script: string, ...words: string[]) =>
    sh(`cd "$1"; shift; ${script}`, `${mount.directory}/dev`, ...words);
  const json = async (path: string) => JSON.parse(await tree.readText(path));
  using pty = new Pty();
  const image = `${rig.folder}/image`;

  await t.step("a driver that cannot use its device is not added", async () => {
    await assert.rejects(
      rig.lux9("dev", "add", "x", "serial", "/dev/null"),
      /is no serial line. It was not added/,
    );
    await assert.rejects(
      rig.lux9("dev", "add", "x", "block", `${rig.home}/lux9.yaml`),
      /the node's own files/,
    );
    assert.equal(await rig.lux9("dev", "ls", "--json").then(JSON.parse).then(({ length }) => length), 0);
    assert.ok(!existsSync(`${rig.home}/servers/dev-x/cache`));
    await Deno.writeTextFile(`${rig.folder}/map.yaml`, "registers: {a: {holding: 0}}");
    const add = '"$1" --home "$2" dev add bus modbus ttyV0 --map map.yaml';
    assert.match(await sh(`cd "$3"; ${add}`, LAUNCHER, rig.home, rig.folder), /\/ttyV0 is not there/);
    await rig.lux9("dev", "rm", "bus");
  });

  await t.step("a shell talks to a serial line, which its driver alone may open", async () => {
    await rig.lux9("dev", "add", "modem", "serial", pty.path, "--line", "b19200");
    pty.onBytes = () => pty.received.toString().endsWith("AT\n") && pty.send("OK\nRING\n");
    assert.equal(await run("exec 3<>modem/data; echo AT >&3; read a <&3; read b <&3; echo $a $b"), "OK RING");
    assert.equal(await run('echo b115200 >modem/ctl; stty -F "$1" speed', pty.path), "115200");
    const { files, sockets } = (await json("/proc/dev-modem/fences.json")).fences;
    assert.match(files.detail, new RegExp(`state folder; devices ${pty.path}$`));
    assert.equal(sockets.detail, "connects and listens nowhere");
  });

  await t.step("the borrow of a line ends with its holder", async () => {
    const pid = await run("sleep 600 3>modem/data >/dev/null 2>&1 & echo $!");
    try {
      await eventually(
        async () => (await json("/dev/modem/status.json")).writer !== undefined,
        "it holds the line",
      );
      await assert.rejects(tree.open("/dev/modem/data", O.WRONLY), { code: "EBUSY" });
    } finally {
      Deno.kill(Number(pid), "SIGKILL");
    }
    await eventually(
      async () => (await json("/dev/modem/status.json")).writer === undefined,
      "the line is free",
    );
  });

  await t.step("lux9 borrow keeps the line between opens, and lets others read", async () => {
    const flag = `${rig.folder}/held`;
    const script = 'echo 1 >modem/data; : >"$0"; while test -e "$0"; do sleep 0.1; done; echo 2 >modem/data';
    const borrow = '"$1" --home "$2" borrow --others-wait 0 /dev/modem -- sh -ec "$3" "$4"';
    const holder = run(borrow, LAUNCHER, rig.home, script, flag);
    await eventually(() => existsSync(flag), "it is borrowed");
    try {
      await (await tree.open("/dev/modem/data")).close();
      await assert.rejects(tree.open("/dev/modem/data", O.WRONLY), { code: "EBUSY" });
      await assert.rejects(tree.writeFile("/dev/modem/ctl", "b300"), { code: "EBUSY" });
    } finally {
      await Deno.remove(flag);
      await holder;
    }
    await eventually(() => pty.received.toString().endsWith("1\n2\n"), "the holder's bytes are sent");
  });

  await t.step("mkfs and debugfs work on an image, and only a writable one changes", async () => {
    await sh('truncate -s 4M "$1"; ln "$1" "$1.link"', image);
    await rig.lux9("dev", "add", "rw", "block", image, "--write");
    await rig.lux9("dev", "add", "ro", "block", `${image}.link`);
    await run("mkfs.ext4 -qF -L card rw/data");
    assert.match(await run('cmp ro/data "$1"; debugfs -R stats ro/data', image), /volume name: +card/);
    await assert.rejects(tree.open("/dev/ro/data", O.RDWR), { code: "EROFS" });
  });

  const hasLoops = Deno.uid() === 0 && existsSync("/dev/loop-control");
  await t.step({
    name: "a disk is read and written",
    ignore: !hasLoops,
    async fn() {
      const disk = await sh('losetup -f --show "$1"', image);
      try {
        await rig.lux9("dev", "add", "disk", "block", disk, "--write");
        assert.equal(await run('printf boot >disk/data; cmp disk/data "$1"; head -c4 "$1"', image), "boot");
        await rig.lux9("dev", "rm", "disk");
      } finally {
        await sh('losetup -d "$1"', disk);
      }
    },
  });

  await t.step("sys agrees with the machine, and grep -r ends", async () => {
    await rig.lux9("dev", "add", "sys", "sys");
    assert.equal((await json("/dev/sys/memory.json")).totalBytes, Deno.systemMemoryInfo().total);
    const root = (await json("/dev/sys/disks.json")).find(({ at }: { at: string }) => at === "/");
    assert.equal(root.totalBytes, Number(await sh("df -B1 --output=size / | tail -n 1")));
    assert.equal(await run("grep -rlE '^(minute1|line) ' . | sort"), "./modem/status\n./sys/load");
  });
});
