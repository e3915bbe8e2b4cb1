import assert from "node:assert/strict";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { EXPECTED, hash, MEASURED, NODE } from "./testing/fixture.ts";
import { answerChallenge, challenge, evidenceFor } from "./exchange.ts";
import { judge, shortfall } from "./judge.ts";
import type { SignedRelease } from "./signed_release.ts";
import type { Evidence, Measurements } from "./report.ts";

const ASKED = { nonce: EXPECTED.nonce, wantsFiles: true };

function evidenceOf(release: Partial<Measurements["release"]> = {}): Promise<Evidence> {
  const measured = { ...MEASURED, release: { ...MEASURED.release, ...release } };
  return evidenceFor(ASKED, { ...NODE, measure: () => Promise.resolve(measured) });
}

Deno.test("judge: a node without a TPM is self-reported, and meets only that level", async () => {
  const found = judge(await evidenceOf(), EXPECTED);
  assert.deepEqual([found.level, found.release.comparison], ["self-reported", "equal"]);
  assert.equal(shortfall(found, "self-reported"), undefined);
  assert.match(shortfall(found, "tpm")!, /uses no TPM/);
});

Deno.test("judge: a release that is not the signed one meets no level", async () => {
  const reason = async (signed: SignedRelease, release = {}) =>
    shortfall(judge(await evidenceOf(release), { ...EXPECTED, signed }), "self-reported");
  assert.equal(await reason({ state: "no-releases", reason: "none" }), undefined);
  assert.match((await reason({ state: "unsigned" }))!, /not among the signed/);
  assert.match((await reason({ state: "unreadable", reason: "expired" }))!, /expired/);
  assert.match((await reason({ state: "signed", digest: hash("d"), isWithdrawn: true }))!, /withdrawn/);
  assert.match((await reason(EXPECTED.signed, { digest: hash("e") }))!, /differ/);
  assert.match((await reason(EXPECTED.signed, { changedSinceStart: 1 }))!, /restart it/);
});

Deno.test("judge: names the files that are altered, missing or added", async () => {
  const files = (hashes: object) =>
    Object.entries(hashes).map(([path, digit]) => ({ path, sha256: hash(digit) }));
  const evidence = await evidenceOf({
    digest: hash("e"),
    files: files({ same: "1", altered: "2", added: "3" }),
  });
  const signed = { ...EXPECTED.signed, files: files({ same: "1", altered: "4", missing: "5" }) };
  assert.deepEqual(judge(evidence, { ...EXPECTED, signed }).release.differing, [
    "added",
    "altered",
    "missing",
  ]);
});

Deno.test("judge: a node may lack the bundled modules, but not have other ones", async () => {
  const source = { path: "cli/main.ts", sha256: hash("1") };
  const bundled = ["dist/a.js", "dist/b.js"].map((path) => ({ path, sha256: hash("2") }));
  const sourceOnly = { digest: hash("5"), files: [source] };
  const signed = { ...EXPECTED.signed, files: [source, ...bundled], sourceOnly };
  const judged = async (digest: string, files: typeof bundled) =>
    judge(await evidenceOf({ digest, files }), { ...EXPECTED, signed }).release;
  const altered = (file: typeof source) => ({ ...file, sha256: hash("3") });
  assert.equal((await judged(sourceOnly.digest, [source])).comparison, "equal");
  assert.deepEqual((await judged(hash("e"), [altered(source)])).differing, ["cli/main.ts"]);
  assert.deepEqual((await judged(hash("e"), [source, bundled[0], altered(bundled[1])])).differing, [
    "dist/b.js",
  ]);
});

Deno.test("judge: refuses a report that is old, malformed, or passed on from another node or mesh", async () => {
  const evidence = await evidenceOf();
  assert.throws(() => judge(evidence, { ...EXPECTED, nonce: hash("0") }), /replayed/);
  assert.throws(() => judge(evidence, { ...EXPECTED, mesh: hash("0") }), /another node/);
  assert.throws(
    () => judge(evidence, { ...EXPECTED, member: { ...EXPECTED.member, key: hash("0") } }),
    /another node/,
  );
  for (const report of ["", "{}", evidence.report.slice(1)]) {
    assert.throws(() => judge({ report }, EXPECTED), /malformed/);
  }
});

Deno.test("challenge: gets the evidence, or the reason why there is none", async () => {
  const exchange = async (answer: () => Promise<Evidence>) => {
    const [near, far] = duplexPair();
    const answered = answerChallenge(far, answer);
    return await challenge(near, ASKED, new AbortController().signal).finally(() => answered);
  };
  assert.deepEqual(await exchange(() => evidenceOf()), await evidenceOf());
  await assert.rejects(exchange(() => Promise.reject(new Error("disk gone"))), /disk gone/);
  await assert.rejects(exchange(() => Promise.resolve({ report: 7 } as unknown as Evidence)), {
    code: "EPROTO",
  });
});
