/** A measured boot without a machine: swtpm gets the events of a boot by OVMF, and this process acts as the first one. */
import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { Buffer } from "node:buffer";
import { Measurer } from "../../machine/measure/measurer.ts";
import { parseFirmwareLog, replay } from "../../mesh/attestation/tpm/mod.ts";
import { writeRelease } from "../../node/releases/client/testing/releases.ts";
import { exists, PROGRAM_ROOT } from "../../os/mod.ts";
import { mustRun, run } from "../interop/command.ts";
import { startSwtpm, SWTPM_MISSING } from "../interop/swtpm.ts";
import { networkMissing } from "../mesh/network.ts";
import { PREVIOUS_RELEASE, releaseMissing, unpackRelease } from "../released/program.ts";

const LOG_FILE = `${PROGRAM_ROOT}/mesh/attestation/tpm/testdata/ovmf_event_log.bin`;
const LOG = Deno.readFileSync(LOG_FILE);
const EVENTS = parseFirmwareLog(LOG);
const WAIT_MS = 45_000;

interopTest("tpm2_eventlog finds the same events and PCRs", SWTPM_MISSING, async () => {
  const said = await mustRun("tpm2_eventlog", [LOG_FILE]);
  const theirs = said.matchAll(/AlgorithmId: sha256\s+Digest: "(\w+)"/g).map(([, digest]) => digest);
  assert.deepEqual(EVENTS.map(({ digest }) => digest), [...theirs]);
  for (const [pcr, events] of Map.groupBy(EVENTS, ({ pcr }) => pcr)) {
    assert.match(said, new RegExp(` ${pcr} +: 0x${replay(events.map(({ digest }) => digest))}\n`));
  }
});

const missing = SWTPM_MISSING ?? await releaseMissing(PREVIOUS_RELEASE) ?? await networkMissing();

interopTest("attest replays the log of a node", missing, async (t) => {
  await using lab = await Lab.start(["alpha"]);
  const [alpha] = lab.nodes;
  const { folder } = lab.network;
  const variable = `LUX9_MEASURED=${folder}/measured`;
  let machine = new AsyncDisposableStack();
  await using _last = { [Symbol.asyncDispose]: () => machine.disposeAsync() };
  async function boot(firmwareLog: Uint8Array): Promise<void> {
    await machine.disposeAsync();
    machine = new AsyncDisposableStack();
    const { path: tpm } = machine.use(await startSwtpm(`${folder}/tpm`));
    const events = parseFirmwareLog(firmwareLog).map(({ pcr, digest }) => `${pcr}:sha256=${digest}`);
    await mustRun("tpm2_pcrextend", ["-T", `swtpm:path=${tpm}`, ...events]);
    const release = writeRelease(`${folder}/own`, "0.0.1");
    machine.use(await new Measurer({ tpm, folder: `${folder}/measured`, release, firmwareLog }).start());
  }
  const fails = async (pattern: RegExp) => assert.match((await alpha.try("attest", "box")).err, pattern);
  await boot(LOG);
  for (const host of ["box", "old"]) await lab.network.add(host);
  const box = await lab.add("box", { yaml: `mesh: {tpm: ${folder}/tpm/tpm}\n` }, ["env", variable]);
  const old = await lab.add("old", { launcher: await unpackRelease(PREVIOUS_RELEASE, folder) });
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  const line = (await alpha.run("invite", "--uses", "2")).trim();
  for (const node of [box, old]) await node.run("join", line, "--name", node.name);
  await lab.allMeet(WAIT_MS);

  await t.step("the boot is pinned at joining, and a server by an admin", async () => {
    assert.match(await alpha.run("attest", "box"), /level TPM[^]*initramfs .* as pinned/);
    Deno.writeTextFileSync(`${folder}/main.ts`, 'import { files } from "lux9";\nexport default files({});\n');
    await box.run("server", "add", "empty", `${folder}/main.ts`);
    await fails(/not pinned: the server empty/);
    assert.match(await alpha.run("attest", "box", "--pin"), /server empty .* as pinned/);
  });

  await t.step("the previous release verifies it, and is verified", async () => {
    assert.match(await old.run("attest", "box", "--require", "tpm"), /level TPM[^]*initramfs .* as pinned/);
    await alpha.run("attest", "old");
    await lab.drop(old);
  });

  await t.step("a changed server fails, also after the change was undone", async () => {
    const versions = `${box.home}/servers/empty/versions`;
    const copy = `${versions}/${
      [...Deno.readDirSync(versions)].find((one) => one.isDirectory)!.name
    }/main.ts`;
    Deno.writeTextFileSync(copy, "\n", { append: true });
    await box.run("server", "restart", "empty");
    Deno.copyFileSync(`${folder}/main.ts`, copy);
    await box.run("server", "restart", "empty");
    await fails(/not pinned: the server empty/);
    await boot(LOG);
    await box.run("server", "restart", "empty");
    assert.match(await alpha.run("attest", "box"), /server empty .* as pinned/);
  });

  await t.step("a changed initramfs fails", async () => {
    const changed = Buffer.from(LOG);
    changed[changed.indexOf(EVENTS.find(({ part }) => part === "initramfs")!.digest, "hex")] ^= 1;
    await boot(changed);
    await fails(/not pinned: its command line or initramfs \(PCR 9\)\./);
  });

  await t.step(
    "a release starts after it was measured and has lost its compiled code, or not at all",
    async () => {
      const release = writeRelease(`${folder}/next`, "0.0.2", { ".lux9/deno-dir/gen/old.js": "" });
      const starter = [Deno.execPath(), "run", "-A", `${PROGRAM_ROOT}/machine/measure/start_release.ts`];
      const start = () =>
        run("env", [variable, ...starter, release, "{}", "/bin/cat", `${folder}/measured/log.json`]);
      assert.equal(JSON.parse((await start()).stdout).programs.at(-1).name, "0.0.2");
      assert.ok(!exists(`${release}/.lux9/deno-dir/gen`));
      writeRelease(release, "0.0.3");
      Deno.removeSync(`${folder}/tpm/tpm`);
      assert.match((await start()).stderr, /not measured, so it does not start/);
    },
  );
});
