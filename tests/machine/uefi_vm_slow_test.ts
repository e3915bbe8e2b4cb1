/** x86_64 from its disk by OVMF, with a TPM. Boots are dear, so these also try rows of the table of failures. */
import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { Buffer } from "node:buffer";
import { setTimeout as sleep } from "node:timers/promises";
import { commandLineOf } from "../../cli/machine/architectures.ts";
import { cpio } from "../../cli/machine/cpio.ts";
import { EMULATED_OPTIONS } from "../../cli/machine/qemu.ts";
import { VERSION } from "../../cli/version.ts";
import { PROGRAM } from "../../machine/mod.ts";
import { sha256 } from "../../node/releases/manifest/mod.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { mustRun } from "../interop/command.ts";
import { Box, boxMissing, edited } from "./box.ts";
import type { Console } from "./console.ts";

const OVMF = "/usr/share/ovmf/OVMF.fd";
const ENTRY = "::loader/entries/lux9.conf";
const CONFIG = "mesh: {tpm: /dev/tpmrm0}\nmounts:\n  - {at: /scratch, host: /tmp}\n";
/** The machine has no shell, so this server causes the faults. It answers first. */
const SERVER = `import { files } from "lux9";
export default files({ run: { write: (code) => void setTimeout(() => new Function("self", code)(import.meta.filename), 5000) } });
`;
const WITH_SERVER =
  `servers: {faults: {module: /tmp/faults.ts, hangSeconds: 600, grants: {unconfined: true}}}\n${CONFIG}`;
const missing = await boxMissing("qemu-system-x86_64", OVMF, "swtpm", "tpm2_eventlog");

interopTest("an image boots by UEFI, proves what it runs, and recovers from failures", missing, async (t) => {
  await using lab = await Lab.start(["alpha"]);
  const box = new Box(lab.nodes[0], "x86_64");
  await box.build(CONFIG);
  await box.publish(VERSION);
  const entry = await mustRun("mtype", ["-i", `${box.image}/disk.img@@1M`, ENTRY]);
  await copyToDisk(box, box.fileWith(`${entry.trimEnd()}${EMULATED_OPTIONS}\n`), ENTRY);
  const initramfs = Deno.readFileSync(`${box.image}/initrd.img`);
  const cause = (code: string) => box.put(code, "/srv/faults/run");
  /** The power is cut at the end. */
  const booted = (
    name: string,
    more: string[],
    use: (machine: Console, t: Deno.TestContext) => Promise<void>,
  ) =>
    t.step(name, async (t) => {
      await using stack = new AsyncDisposableStack();
      const machine = stack.use(box.boot(OVMF, "user", ...await box.tpm(stack), ...more));
      await machine.says(/serves your tree/);
      await use(machine, t);
    });

  await booted("at the first boot", [], async (_, t) => {
    await t.step("it passes, with the hashes of its files", async () => {
      const said = await box.attest(0, "--require", "tpm", "--save", `${box.folder}/evidence`);
      const parsed = await mustRun("tpm2_eventlog", [`${box.folder}/evidence/firmware.log`]);
      const commandLine = Buffer.from(
        `initrd=\\initrd.img ${commandLineOf("x86_64")}${EMULATED_OPTIONS}\0`,
        "utf16le",
      );
      for (const [part, bytes] of Object.entries({ initramfs, "command line": commandLine })) {
        assert.match(said, new RegExp(`PCR 9: ${part} +${sha256(bytes).slice(0, 16)} +as pinned`));
        assert.ok(parsed.includes(sha256(bytes)));
      }
      assert.match(said, /PCR 4: kernel .* as pinned[^]*PCR 15: release .* equal to the signed/);
    });
    await box.put(SERVER, "/scratch/faults.ts");
    await box.run("apply", box.fileWith(WITH_SERVER));
    await box.run("ls", "/srv/faults");
    await box.attest(0, "--pin");
    await box.put("kept\n", "/data/note");
    // `put` does not wait for the disk. A write gets there within a second, and an emulated machine is slower.
    await sleep(3000);
  });

  await booted("after a loss of power it has its file, and passes", [], async (_, t) => {
    await box.run("ls", "/srv/faults");
    await t.step("the file", async () => assert.equal(await box.run("cat", "/data/note"), "kept\n"));
    await t.step(
      "the pin",
      async () => assert.match(await box.attest(0), /PCR 15: server faults .* as pinned/),
    );
    await cause(
      `const file = Deno.openSync(self, { append: true }); file.writeSync(Uint8Array.of(10)); file.syncSync(); Deno.mkdirSync("/tmp/changed")`,
    );
    await box.run("ls", "/scratch/changed");
  });

  await changeInitramfs(box, initramfs);
  await booted("with changed files", ["-device", "i6300esb"], async (machine, t) => {
    await t.step("it fails for its initramfs and its server", async () => {
      await box.run("ls", "/srv/faults");
      assert.match(
        await box.attest(1),
        /not pinned: its command line or initramfs \(PCR 9\), the server faults/,
      );
    });
    await t.step("a node that hangs or dies starts again, at last with the previous lux9.yaml", async () => {
      await box.run("mkdir", "/scratch/gone");
      await box.run("apply", box.fileWith(`${WITH_SERVER}listen: ["unix!/tmp/gone/9p"]\n`));
      await cause('Deno.renameSync("/tmp/gone", "/tmp/hung"); Deno.kill(Deno.ppid, "SIGSTOP")');
      await machine.says(/did not answer for/);
      await machine.says(/exited with code[^]*going back to the previous lux9.yaml/);
      await machine.says(/serves your tree/);
      assert.match(await box.run("status"), /lux9.yaml was rolled back/);
    });
    await t.step("the watchdog reboots it when the first process hangs", async () => {
      await cause('Deno.writeTextFileSync("/sys/fs/cgroup/lux9/cgroup.freeze", "1")');
      await machine.says(/BdsDxe: starting/);
    });
  });
});

/** Appends an archive, as the kernel allows. Its change spares the test the 15 minutes that a node may be silent. */
async function changeInitramfs(box: Box, initramfs: Uint8Array): Promise<void> {
  const path = "machine/node_process.ts";
  const limit = '> (isReady && !this.#hasRolledBack && exists("/tmp/hung") ? 30_000 : SILENT_MS_MAX)';
  const data = Buffer.from(edited(`${PROGRAM_ROOT}/${path}`, "> SILENT_MS_MAX", limit));
  const added = cpio([{ kind: "file", path: `${PROGRAM}/${path}`, mode: 0o644, data }]);
  Deno.writeFileSync(
    `${box.image}/initrd.img`,
    Buffer.concat([initramfs, Buffer.alloc(-initramfs.length & 3), added]),
  );
  await copyToDisk(box, `${box.image}/initrd.img`, "::");
}

function copyToDisk({ image }: Box, source: string, target: string): Promise<string> {
  return mustRun("mcopy", ["-o", "-i", `${image}/disk.img@@1M`, source, target]);
}
