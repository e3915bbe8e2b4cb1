import assert from "node:assert/strict";
import { type BootLog, eventDigest, parseFirmwareLog, PCR_COUNT, replay } from "../tpm/mod.ts";
import { hash } from "./testing/fixture.ts";
import { judgeBoot } from "./judge_boot.ts";
import type { SignedRelease } from "./signed_release.ts";

const FIRMWARE = Deno.readFileSync(new URL("../tpm/testdata/ovmf_event_log.bin", import.meta.url));
const LOG: BootLog = {
  firmware: FIRMWARE.toBase64(),
  programs: [
    { kind: "release", name: "1.0.0", digest: hash("1") },
    { kind: "release", name: "2.0.0", digest: hash("2") },
    { kind: "server", digest: hash("3") },
  ],
};
const PCRS = Array.from(
  { length: PCR_COUNT },
  (_, pcr) => replay(parseFirmwareLog(FIRMWARE).filter((one) => one.pcr === pcr).map(({ digest }) => digest)),
);
const SIGNED: SignedRelease = { state: "signed", digest: hash("2"), isWithdrawn: false };

function problemsOf(log: BootLog | undefined, pcrs = PCRS, signed: SignedRelease = SIGNED): string {
  const quote = {
    key: "k",
    message: "",
    signature: "",
    pcrs: [...pcrs, replay(LOG.programs.map(eventDigest))],
  };
  const member = { name: "box", tpm: { key: "k", pcrs: PCRS, servers: [hash("3")] } };
  return judgeBoot({ report: "", quote, log }, member, new Map([["2.0.0", signed]])).problems.join();
}

Deno.test("judgeBoot: each release from the disk must be a signed one", () => {
  assert.equal(problemsOf(LOG), "");
  assert.match(problemsOf(LOG, PCRS, { ...SIGNED, digest: hash("f") }), /release 2.0.0/);
  assert.match(problemsOf(LOG, PCRS, { state: "unsigned" }), /release 2.0.0/);
});

Deno.test("judgeBoot: the firmware's settings may change, but not its drivers", () => {
  assert.equal(problemsOf(LOG, PCRS.with(1, hash("f"))), "");
  assert.match(problemsOf(LOG, PCRS.with(2, hash("f"))), /PCR 2/);
});

Deno.test("judgeBoot: a missing or edited log hides nothing", () => {
  const { programs } = LOG;
  assert.match(problemsOf(undefined), /gave none/);
  assert.match(problemsOf({ programs }, PCRS.with(9, hash("f"))), /initramfs/);
  assert.throws(() => problemsOf(LOG, PCRS.with(9, hash("f"))), /quoted PCR 9/);
  for (
    const edited of [
      programs.slice(1),
      programs.toReversed(),
      programs.with(2, { kind: "built-in", digest: hash("3") }),
    ]
  ) {
    assert.throws(() => problemsOf({ programs: edited }), /quoted PCR 15/);
  }
});
