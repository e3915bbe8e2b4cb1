/** An image in QEMU, without KVM, in a network namespace that has only its admin's node. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { copyOwnLux9 } from "../../cli/machine/lux9_copy.ts";
import { VERSION } from "../../cli/version.ts";
import { mustRun, which } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import { cacheFolder } from "../interop/guest/cache.ts";
import { kernelMissing } from "../interop/guest/kernel.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { LAUNCHER } from "../scenarios/lux9_command.ts";
import { until } from "../slowness.ts";

const STEP_MS = 400_000;
/** The emulated machine receives, verifies, unpacks and compiles a whole release. */
const UPDATE_MS = 30 * 60_000;
const CONFIG = `update: {channel: manual, timeoutSeconds: 900, soakSeconds: 1}
devices: {sys: {driver: sys}}
`;
const lacking = [`qemu-system-${Deno.build.arch}`, "mformat", "mke2fs"].find((name) => !which(name));
const missing = lacking ? `needs ${lacking}` : await networkMissing() ?? await kernelMissing();

interopTest(
  "an image boots, joins, keeps a file across a reboot and survives a bad update",
  missing,
  async (t) => {
    await using lab = await Lab.start(["alpha"]);
    const [alpha] = lab.nodes;
    const { folder } = lab.network;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    const line = (await alpha.run("invite", "--expires", "1d")).trim();
    Deno.writeTextFileSync(`${folder}/lux9.yaml`, CONFIG);
    const options = ["--name", "box", "--config", `${folder}/lux9.yaml`, "--packages", cacheFolder("image")];
    const build = ["image", "build", `${folder}/image`, "--join", line, ...options];
    console.log(await mustRun(LAUNCHER, build, { timeoutMs: STEP_MS }));

    await using machine = startMachine(alpha, `${folder}/image`);
    /** The first request of each kind can take an emulated node longer than its peers wait. */
    async function onBox(...words: string[]): Promise<string> {
      let said = { code: 1, out: "", err: "" };
      await until(words.join(" "), async () => {
        said = await alpha.try(...words, "--addr", "mesh!box");
        return said.code === 0 || await sleep(3000, false);
      }, STEP_MS).catch((thrown) => assert.fail(`${thrown}: ${said.err}`));
      return said.out;
    }
    const put = (text: string, path: string) => {
      Deno.writeTextFileSync(`${folder}/text`, text);
      return onBox("put", `${folder}/text`, path);
    };

    await t.step("it boots and joins", async () => {
      await machine.says(/eth0: 10\.0\.2\.15\/24 via 10\.0\.2\.2/);
      await machine.says(/serves your tree/);
      assert.equal(JSON.parse(await onBox("cat", "/machine/status.json")).name, "box");
      assert.match(await onBox("cat", "/machine/log"), /lux9: Mounted \/dev\/vda2/);
      assert.match(await onBox("ls", "/dev/sys"), /memory/);
    });

    await t.step("it keeps a file across a reboot", async () => {
      await put("kept\n", "/data/note");
      await put("reboot\n", "/machine/ctl");
      await machine.says(/Stopped: all data is on disk[^]*Unmounted the disk/);
      await machine.says(/serves your tree/);
      assert.equal(await onBox("cat", "/data/note"), "kept\n");
    });

    await t.step("it survives a bad update", async () => {
      await alpha.run("release", "init", "--root-key", `${folder}/root.key`);
      await alpha.run(
        "release",
        "publish",
        await crashingRelease(`${folder}/bad`, "9.0.0"),
      );
      await until("the roll starts", async () => {
        const { code } = await alpha.try("update", "roll", "9.0.0", "--canary", "box");
        return code === 0 || await sleep(3000, false);
      }, STEP_MS);
      await machine.says(/Trying 9\.0\.0[^]*9\.0\.0 has failed/, UPDATE_MS);
      assert.equal(JSON.parse(await onBox("cat", "/status.json")).version, VERSION);
      assert.equal(await onBox("cat", "/data/note"), "kept\n");
    });

    await t.step("the power button shuts it down", async () => {
      machine.process.kill("SIGINT");
      await machine.says(/Powering off[^]*Unmounted the disk/);
      assert.equal((await machine.process.status).code, 0);
    });
  },
);

/** Its program loads, and dies when it has taken over the home. */
async function crashingRelease(folder: string, version: string): Promise<string> {
  await copyOwnLux9(folder, Deno.build.arch, folder);
  const edit = (path: string, from: string, to: string) => {
    const text = Deno.readTextFileSync(`${folder}/${path}`);
    assert.ok(text.includes(from), path);
    Deno.writeTextFileSync(`${folder}/${path}`, text.replace(from, to));
  };
  for (const path of ["deno.json", "package.json", "cli/version.ts"]) {
    edit(path, `"${VERSION}"`, `"${version}"`);
  }
  edit("services/node.ts", "const { lock } = taken;", "const { lock } = taken;\n  Deno.exit(7);");
  return folder;
}

function startMachine(beside: LabNode, image: string) {
  const [program, ...args] = [
    ...beside.lab.network.on(beside.host),
    LAUNCHER,
    "image",
    "run",
    image,
    "--emulate",
  ];
  const process = new Deno.Command(program, { args, stdin: "null", stdout: "piped" }).spawn();
  // The second signal cuts the power.
  const guarded = guard('kill "$1"; sleep 1; kill "$1"', `${process.pid}`);
  let [unread, lastLine] = ["", ""];
  let isOff = false;
  const ended = (async () => {
    for await (const text of process.stdout.pipeThrough(new TextDecoderStream())) {
      unread += text;
      // A serial line brings a few characters at a time.
      const lines = (lastLine + text).split("\n");
      lastLine = lines.pop()!;
      if (lines.length > 0) console.log(lines.join("\n"));
    }
    isOff = true;
  })();
  return {
    process,
    /** Waits for the console to show this, after all that was waited for before. */
    async says(pattern: RegExp, ms = STEP_MS): Promise<void> {
      await until(`the console shows ${pattern}`, async () => {
        assert.doesNotMatch(unread, /Kernel panic/);
        return isOff || pattern.test(unread) || await sleep(500, false);
      }, ms);
      const match = pattern.exec(unread) ?? assert.fail(`The machine is off, and has not shown ${pattern}`);
      unread = unread.slice(match.index + match[0].length);
    },
    async [Symbol.asyncDispose]() {
      while (!isOff) {
        process.kill("SIGTERM");
        await Promise.race([ended, sleep(1000)]);
      }
      await guarded[Symbol.asyncDispose]();
    },
  };
}
