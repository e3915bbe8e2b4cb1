import assert from "node:assert/strict";
import { LACKING_MAX } from "../head/mod.ts";
import {
  type AuditFacts,
  claimAction,
  type ClaimFacts,
  hasOfferedAllFiles,
  headsSeen,
  isAuditDue,
  lockModeFor,
  type OfferFacts,
  reasonToWrite,
  type WriteFacts,
} from "./backup_rules.ts";

const MINUTE_MS = 60_000;
const yes = () => true;
const no = () => false;
const notAsked = () => assert.fail("This fact costs time or has an effect, and does not matter here");

Deno.test("isAuditDue: once a day, and sooner while a bounded volume may find lacking contents", () => {
  const lacking: AuditFacts = {
    sinceAuditMs: 6 * MINUTE_MS,
    isBounded: true,
    hasOfferedAll: false,
    hasDamage: false,
  };
  const cases: [Partial<AuditFacts>, boolean][] = [
    [{}, true],
    [{ sinceAuditMs: 4 * MINUTE_MS }, false],
    [{ isBounded: false }, false],
    [{ hasOfferedAll: true }, false],
    [{ hasDamage: true }, false],
    [{ hasOfferedAll: true, sinceAuditMs: 23 * 60 * MINUTE_MS }, false],
    [{ hasOfferedAll: true, sinceAuditMs: 25 * 60 * MINUTE_MS }, true],
    [{ hasOfferedAll: true, sinceAuditMs: Infinity }, true],
  ];
  for (const [i, [facts, isDue]] of cases.entries()) {
    assert.equal(isAuditDue({ ...lacking, ...facts }), isDue, `case ${i}`);
  }
});

Deno.test("reasonToWrite names the first thing that the vault lacks", async () => {
  const idle: WriteFacts = {
    mayWrite: true,
    isFolderChanged: false,
    isGuest: false,
    hasOfferedAll: true,
    hasUnstoredChanges: no,
    mayEndClaim: no,
    hasSourceChanged: () => Promise.resolve(false),
    hasLongerRetention: no,
    hasIndexChanged: no,
  };
  const cases: [Partial<WriteFacts>, Awaited<ReturnType<typeof reasonToWrite>>][] = [
    [{}, undefined],
    [{ mayWrite: false, hasUnstoredChanges: yes, hasSourceChanged: notAsked }, undefined],
    [{ hasUnstoredChanges: yes, hasSourceChanged: notAsked }, "changes"],
    [{ isFolderChanged: true }, "folder"],
    [{ mayEndClaim: yes }, "claim"],
    [{ hasSourceChanged: () => Promise.resolve(true) }, "source"],
    [{ hasLongerRetention: yes }, "retention"],
    [{ hasLongerRetention: yes, isGuest: true }, undefined],
    [{ hasIndexChanged: yes }, undefined],
    [{ hasOfferedAll: false }, undefined],
    [{ hasOfferedAll: false, hasIndexChanged: yes }, "contents"],
  ];
  for (const [i, [facts, reason]] of cases.entries()) {
    assert.equal(await reasonToWrite({ ...idle, ...facts }), reason, `case ${i}`);
  }
});

Deno.test("lockModeFor lets only a writer create a backup", () => {
  assert.equal(lockModeFor({ mayWrite: true, creates: false }), "write");
  assert.equal(lockModeFor({ mayWrite: true, creates: true }), "create");
  assert.equal(lockModeFor({ mayWrite: false, creates: true }), "read");
});

Deno.test("claimAction ends a claim only when the replica has all contents and evicts none", () => {
  const allBack: ClaimFacts = {
    takesEvicted: false,
    isClaimed: true,
    isClaiming: false,
    hasAllContents: yes,
  };
  const cases: [Partial<ClaimFacts>, ReturnType<typeof claimAction>][] = [
    [{}, "end"],
    [{ takesEvicted: true }, "hold"],
    [{ takesEvicted: true, isClaimed: false }, "hold"],
    [{ hasAllContents: no }, "leave as it is"],
    [{ isClaiming: true }, "leave as it is"],
    [{ isClaimed: false, hasAllContents: notAsked }, "leave as it is"],
  ];
  for (const [i, [facts, action]] of cases.entries()) {
    assert.equal(claimAction({ ...allBack, ...facts }), action, `case ${i}`);
  }
});

Deno.test("hasOfferedAllFiles holds only if the vault is known to lack no more than history", async () => {
  const lacksHistory: OfferFacts = {
    lackingCount: LACKING_MAX - 1,
    wasReadOnly: false,
    wasAudit: false,
    hadOfferedAll: false,
    isWhole: true,
    isThin: false,
    hasUnreadable: false,
    lacksOnlyHistory: () => Promise.resolve(true),
  };
  const fullList = { lackingCount: LACKING_MAX, wasAudit: true };
  const cases: [Partial<OfferFacts>, boolean][] = [
    [{}, true],
    [{ isWhole: false }, true],
    [{ lacksOnlyHistory: () => Promise.resolve(false) }, false],
    [{ lackingCount: 0, wasReadOnly: true, lacksOnlyHistory: notAsked }, true],
    [{ wasReadOnly: true }, true],
    [{ wasReadOnly: true, lacksOnlyHistory: () => Promise.resolve(false) }, false],
    [{ ...fullList, wasReadOnly: true, lacksOnlyHistory: notAsked }, false],
    [fullList, true],
    [{ ...fullList, lacksOnlyHistory: () => Promise.resolve(false) }, false],
    [{ ...fullList, wasAudit: false }, false],
    [{ ...fullList, wasAudit: false, hadOfferedAll: true }, true],
    [{ ...fullList, isWhole: false }, false],
    [{ ...fullList, isThin: true }, true],
    [{ ...fullList, hasUnreadable: true }, true],
    [{ ...fullList, isThin: true, hasUnreadable: true }, false],
  ];
  for (const [i, [facts, expected]] of cases.entries()) {
    assert.equal(await hasOfferedAllFiles({ ...lacksHistory, ...facts }), expected, `case ${i}`);
  }
});

Deno.test("headsSeen leaves out a head that another node wrote during the update", () => {
  const before = ["01-aa.1"];
  const written = ["02-bb.2", "02-bb.1"];
  assert.deepEqual(headsSeen({ before, after: written, lastRead: "02-bb" }), written);
  assert.deepEqual(headsSeen({ before, after: written, lastRead: "01-aa" }), before);
  assert.deepEqual(headsSeen({ before, after: [...before, ...written], lastRead: "01-aa" }), before);
});
