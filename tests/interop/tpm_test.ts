import assert from "node:assert/strict";
import { EXPECTED, NODE } from "../../mesh/attestation/reports/testing/fixture.ts";
import { type Evidence, evidenceFor, judge, shortfall } from "../../mesh/attestation/reports/mod.ts";
import { quotedHash } from "../../mesh/attestation/reports/report.ts";
import { publicKeyPem, quoteOf } from "../../mesh/attestation/tpm/mod.ts";
import { mustRun, run } from "./command.ts";
import { interopTest } from "./interop_test_case.ts";
import { startSwtpm, SWTPM_MISSING } from "./swtpm.ts";

interopTest("quotes of swtpm", SWTPM_MISSING, async (t) => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const tpm = stack.use(await startSwtpm(`${folder}/own`));
  const ask = (path = tpm.path, nonce = EXPECTED.nonce) =>
    evidenceFor({ nonce, wantsFiles: false }, { ...NODE, tpm: path });
  const pin = await quoteOf(tpm.path, new Uint8Array());
  const judged = (evidence: Evidence) =>
    judge(evidence, { ...EXPECTED, member: { ...EXPECTED.member, tpm: pin } });
  await mustRun("tpm2_pcrextend", ["-T", `swtpm:path=${tpm.path}`, `4:sha256=${"ab".repeat(32)}`]);
  const evidence = await ask();
  const quote = evidence.quote!;

  await t.step("tpm2_checkquote accepts one, but not for another report", async () => {
    await Deno.writeTextFile(`${folder}/key`, publicKeyPem(quote.key));
    for (
      const [name, hex] of Object.entries({
        msg: quote.message,
        sig: quote.signature,
      })
    ) {
      await Deno.writeFile(`${folder}/${name}`, Uint8Array.fromHex(hex));
    }
    const check = (report: string) =>
      run("tpm2_checkquote", [
        "-u",
        `${folder}/key`,
        "-m",
        `${folder}/msg`,
        "-s",
        `${folder}/sig`,
        "-q",
        quotedHash(report).toHex(),
      ]);
    const { code, stderr } = await check(evidence.report);
    assert.equal(code, 0, stderr);
    assert.notEqual((await check(`${evidence.report} `)).code, 0);
  });

  await t.step("only the pinned key gives the level, and a changed PCR is named", async () => {
    const { level, problems, tpm: { changedPcrs } } = judged(evidence);
    assert.deepEqual([level, problems, changedPcrs], ["tpm", [], [4]]);
    assert.match(shortfall(judge(evidence, EXPECTED), "tpm")!, /not pinned/);
    await using other = await startSwtpm(`${folder}/other`);
    const stolen = judged(await ask(other.path));
    assert.equal(stolen.level, "self-reported");
    assert.match(shortfall(stolen, "self-reported")!, /not by the pinned key/);
    assert.match(shortfall(judged({ report: evidence.report }), "self-reported")!, /gave no quote/);
  });

  await t.step("a replayed or altered quote is refused", async () => {
    const old = await ask(tpm.path, "11".repeat(32));
    assert.throws(() => judged(old), /another nonce/);
    assert.throws(() => judged({ ...evidence, quote: old.quote }), /replayed/);
    assert.throws(
      () => judged({ ...evidence, report: evidence.report.replace("0.3.0", "0.3.1") }),
      /altered/,
    );
    assert.throws(() => judged({ ...evidence, quote: { ...quote, pcrs: pin.pcrs } }), /PCR values/);
    assert.throws(
      () => judged({ ...evidence, quote: { ...quote, key: "00".repeat(64) } }),
      /wrong signature/,
    );
    for (const field of ["message", "signature"] as const) {
      for (let at = 0; at < quote[field].length / 2; at += 5) {
        const flipped = Uint8Array.fromHex(quote[field]).map((byte, i) => i === at ? byte ^ 1 : byte).toHex();
        for (const bad of [flipped, quote[field].slice(0, at * 2)]) {
          assert.throws(() => judged({ ...evidence, quote: { ...quote, [field]: bad } }), { code: "EPROTO" });
        }
      }
    }
  });

  await t.step("many quotes at once leave no key loaded, and the key outlives a reboot", async () => {
    for (const one of await Promise.all(Array.from({ length: 6 }, () => ask()))) {
      assert.equal(judged(one).level, "tpm");
    }
    await tpm[Symbol.asyncDispose]();
    assert.match((await ask()).tpmTrouble!, /gave no quote/);
    stack.use(await startSwtpm(`${folder}/own`));
    assert.deepEqual(judged(await ask()).tpm.changedPcrs, []);
  });

  await t.step("a password, a file and another program's socket are explained", async () => {
    await mustRun("tpm2_changeauth", ["-T", `swtpm:path=${tpm.path}`, "-c", "e", "sesame"]);
    assert.match((await ask()).tpmTrouble!, /has a password/);
    assert.match((await ask(`${folder}/key`)).tpmTrouble!, /neither a character device nor a socket/);
    assert.equal(await Deno.readTextFile(`${folder}/key`), publicKeyPem(quote.key));
    using listener = Deno.listen({ transport: "unix", path: `${folder}/web` });
    const asked = ask(`${folder}/web`);
    using connection = await listener.accept();
    await connection.write(new TextEncoder().encode("HTTP/1.1 400 Bad Request\r\n"));
    assert.match((await asked).tpmTrouble!, /does not answer as a TPM/);
  });
});
