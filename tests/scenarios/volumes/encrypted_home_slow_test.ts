/** `lux9 home`, on a disk image whose raw bytes are searched for plain text. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { setTimeout as sleep } from "node:timers/promises";
import { findTool } from "../../../cli/base/system_tools.ts";
import { exists, LAUNCHER } from "../../../os/mod.ts";
import { fileIdentity } from "../../../state/guard/mod.ts";
import { inFolder, run } from "../../support/lux9_command.ts";
import { MOUNTS } from "../../support/privileges.ts";
import { lux9 } from "../../support/program.ts";
import { type Ability, skipUnless } from "../../support/skip.ts";

const DISKS: Ability = {
  reason: "a disk image needs root, loop devices and mkfs.ext4",
  isThere: () => MOUNTS.isThere() && exists("/dev/loop-control") && findTool("mkfs.ext4") !== undefined,
};
const FSCRYPT: Ability = {
  reason: `${DISKS.reason}, and a kernel with fscrypt`,
  isThere: () => DISKS.isThere() && exists("/sys/fs/ext4/features/encryption"),
};
const GOCRYPTFS: Ability = {
  reason: `${DISKS.reason}, and gocryptfs`,
  isThere: () => DISKS.isThere() && exists("/dev/fuse") && findTool("gocryptfs") !== undefined,
};

interface Disk {
  readonly folder: string;
  readonly home: string;
  /** A command that must succeed, with its standard input. */
  ok(words: readonly string[], input?: string): Promise<string>;
  fails(words: readonly string[], message: RegExp, input?: string): Promise<number>;
  /** Which of the words are in the bytes of the image. */
  shows(...words: string[]): Promise<string[]>;
}

function onDisk(name: string, ability: Ability, features: string, act: (disk: Disk) => Promise<void>): void {
  Deno.test(name, async () => {
    if (!skipUnless(name, ability)) return;
    await inFolder(async (folder) => {
      const image = `${folder}/image`;
      const point = `${folder}/disk`;
      const home = `${folder}/disk/home`;
      await run(findTool("mkfs.ext4")!, "-q", "-b", "4096", "-O", features, image, "48M");
      await Deno.mkdir(point);
      await run("mount", "-o", "loop", image, point);
      const call = (words: readonly string[], input = "") => lux9(home, words, Buffer.from(input));
      try {
        await act({
          folder,
          home,
          async ok(words, input) {
            const { code, out, err } = await call(words, input);
            assert.equal(code, 0, `${words.join(" ")}: ${err}`);
            return out;
          },
          async fails(words, message, input) {
            const { code, err } = await call(words, input);
            assert.match(err, message);
            assert.notEqual(code, 0);
            return code;
          },
          async shows(...words) {
            await run("sync", "-f", point);
            const bytes = Buffer.from((await Deno.readFile(image)).buffer);
            return words.filter((word) => bytes.includes(word));
          },
        });
      } finally {
        if (exists(`${home}/run/9p`)) await call(["down"]);
        await run("umount", "--recursive", "--lazy", point);
      }
    });
  });
}

for (const [method, ability] of [["fscrypt", FSCRYPT], ["gocryptfs", GOCRYPTFS]] as const) {
  const features = method === "fscrypt" ? "encrypt" : "^encrypt";
  onDisk(
    `a home on ${method} keeps its files, shows none, and is refused while locked`,
    ability,
    features,
    async (disk) => {
      const { folder, home, ok, fails, shows } = disk;
      await Deno.writeTextFile(`${folder}/old`, "OLDWORD");
      await Deno.writeTextFile(`${folder}/NEWNAME`, "NEWWORD");
      await Deno.writeTextFile(`${folder}/key`, "correct horse\n");
      await ok(["up", "--detach"]);
      await ok(["put", `${folder}/old`, "/data/"]);
      await fails(["home encrypt"], /stop it first with lux9 down/);
      await ok(["down"]);
      assert.deepEqual(await shows("OLDWORD"), ["OLDWORD"]);

      const made = JSON.parse(await ok(["home encrypt", "--json", "--key-file", `${folder}/key`]));
      assert.equal(made.method, method);
      assert.deepEqual(
        Array.from(Deno.readDirSync(made.container)).filter(({ name }) => name === "plain"),
        [],
      );
      const identity = fileIdentity(`${home}/lock`);
      await ok(["home lock"]);
      assert.equal(await fails(["ls", "/"], /is encrypted and locked: run lux9 home unlock --home /), 3);
      assert.throws(
        () => Deno.mkdirSync(`${home}/volumes`, { recursive: true }),
        "no release can start afresh",
      );

      // This takes the device number that the last mount of gocryptfs had.
      await Deno.mkdir(`${folder}/disk/other`);
      await run("mount", "-t", "tmpfs", "lux9", `${folder}/disk/other`);
      await ok(["up", "--detach"]);
      assert.equal(fileIdentity(`${home}/lock`), identity, "an unlocked home does not count as a copy");
      await ok(["put", `${folder}/NEWNAME`, "/data/"]);
      assert.equal(await ok(["cat", "/data/old", "/data/NEWNAME"]), "OLDWORDNEWWORD");
      await fails(["home lock"], /is in use by process \d+: stop a node with lux9 down/);
      await fails(["home passphrase", "--recovery"], /not the recovery key/, "0".repeat(64));
      await ok(["down"]);
      await ok(["home lock"]);
      assert.deepEqual(await shows("NEWWORD", "NEWNAME", "correct horse", made.recoveryKey), []);

      // The recovery key alone is enough.
      await Deno.remove(home);
      await Deno.remove(`${made.container}/key.json`);
      await fails(["up"], /lux9 home passphrase --recovery/);
      await fails(["home unlock", "--recovery"], /not the recovery key/, "0".repeat(64));
      await ok(["home passphrase", "--recovery"], `${made.recoveryKey.toUpperCase()}\nbattery staple\n`);
      await ok(["home lock"]);
      await fails(["up"], /is encrypted and locked/);
      await fails(["home unlock"], /Wrong passphrase/, "correct horse\n");
      await ok(["home unlock", "--key-command", "echo battery staple"]);
      assert.equal(fileIdentity(`${home}/lock`), identity);
    },
  );
}

onDisk(
  "a conversion survives a full disk, and a kill before or after its switch",
  GOCRYPTFS,
  "^encrypt",
  async (disk) => {
    const { folder, home, ok, fails, shows } = disk;
    const encrypt = ["home encrypt", "--key-command", "echo correct horse"];
    await Deno.mkdir(`${home}/data`, { recursive: true });
    await Deno.writeTextFile(`${home}/data/file`, "OLDWORD".repeat(1000));
    await Deno.link(`${home}/data/file`, `${home}/data/second name`);
    await Deno.writeTextFile(`${home}/../outside`, "kept");
    await Deno.link(`${home}/../outside`, `${home}/data/linked`);
    await Deno.symlink("../outside", `${home}/lux9.yaml`);

    await Deno.writeFile(`${home}/data/large`, new Uint8Array(25 << 20).fill(1));
    await fails(encrypt, /The copy does not fit.*Nothing was copied/);
    assert.ok(!exists(`${home}.encrypted`));
    await Deno.remove(`${home}/data/large`);

    for (const [program, isSwitched] of [["sync", false], ["shred", true]] as const) {
      // The conversion waits in this program until it is killed.
      const tools = await Deno.makeTempDir({ dir: folder });
      await Deno.writeTextFile(`${tools}/${program}`, `#!/bin/sh\ntouch ${tools}/reached; exec sleep 600\n`, {
        mode: 0o755,
      });
      const child = new Deno.Command(LAUNCHER, {
        args: ["home", "encrypt", "--home", home, ...encrypt.slice(1)],
        env: { PATH: `${tools}:${Deno.env.get("PATH")}` },
        stdout: "null",
        stderr: "null",
        detached: true,
      }).spawn();
      let hasEnded = false;
      const ended = child.status.then(() => hasEnded = true);
      while (!exists(`${tools}/reached`) && !hasEnded) await sleep(20);
      Deno.kill(-child.pid, "SIGKILL");
      await ended;
      assert.equal(Deno.lstatSync(home).isSymlink, isSwitched);
      assert.equal(Deno.readTextFileSync(`${home}/data/file`).length, 7000);
    }
    assert.deepEqual(await shows("OLDWORD"), ["OLDWORD"]);
    assert.match(await ok(encrypt), /is encrypted already/);
    assert.deepEqual(await shows("OLDWORD"), []);
    assert.equal(Deno.statSync(`${home}/data/second name`).nlink, 2);
    for (const path of ["outside", "home/data/linked", "home/lux9.yaml"]) {
      assert.equal(Deno.readTextFileSync(`${folder}/disk/${path}`), "kept");
    }
    assert.match(await ok(["home recovery-key"]), /^([0-9a-f]{8}-){7}[0-9a-f]{8}\n$/);
    await ok(["home lock"]);
  },
);
