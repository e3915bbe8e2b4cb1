import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import type { Crypto, Signer } from "../dag/mod.ts";
import { BORROW_RULE_SET, type Ledger, type Member, type Rules } from "../ledger/mod.ts";
import {
  isSignedBy,
  type Membership,
  Operations,
  type Signer as ByteSigner,
  signerOf,
} from "../../membership/mod.ts";
import type { Host } from "../protocol/mod.ts";
import { agreedPolicyProblem } from "../../../policies/text/mod.ts";
import { newSecret } from "../../../lib/signing/mod.ts";
import type { StoredMembership } from "../../runtime/mod.ts";

const ALONE = "alone";
/** The most characters of membership operations in one change. */
const GROUP_LENGTH = 48 * 1024;

const endorsements = memo<boolean>(256);
const policyFaults = memo<string | undefined>(256);

export const CRYPTO: Crypto = {
  hash: (text) => hash("sha256", text),
  verify(key, text, signature) {
    const check = () =>
      /^[0-9a-f]+$/.test(key) && isSignedBy(key, Buffer.from(text), Buffer.from(signature, "base64"));
    // Each block of a key carries the same endorsement.
    return text.startsWith("lux9 signing key ")
      ? endorsements(`${key} ${text} ${signature}`, check)
      : check();
  },
};

const COMMON = {
  now: () => performance.now(),
  newId: () => crypto.randomUUID(),
  newSecret: () => Buffer.from(newSecret()).toString("base64"),
  signerOf: signerOfSecret,
};

/** `secret` is 32 bytes as base64. */
export function signerOfSecret(secret: string): Signer {
  return textSigner(signerOf(Buffer.from(secret, "base64")));
}

export function meshHost(kept: StoredMembership): Host {
  const { id, founder } = kept.membership;
  const memberships = memo<ReturnType<Rules["membership"]>>(8);
  const membership: Rules["membership"] = (log, offered) =>
    memberships(CRYPTO.hash(`${log} ${offered}`), () => membershipAfter(log, offered, kept));
  return {
    ...COMMON,
    rules: { crypto: CRYPTO, membership, policyFault },
    identity: textSigner(signerOf(kept.secret)),
    mesh: id,
    founder,
    era: () => kept.membership.era,
    standing(key) {
      const member = kept.membership.members.get(key) ?? kept.operations.annulled(key);
      return member && (member.removed ? "removed" : "member");
    },
    isAlone: () => kept.members.every(({ key, role }) => key === kept.key || role === "relay"),
    operationsFor: (ledger) => operationsFor(ledger, kept),
  };
}

/** A node without a mesh is its own voter. Nobody checks its signatures, so it makes none. */
export function aloneHost(): Host {
  const members = new Map<string, Member>([[ALONE, { name: "this node", role: "admin" }]]);
  return {
    ...COMMON,
    rules: { crypto: CRYPTO, membership: (_, added) => ({ added, members }), policyFault },
    identity: { key: ALONE, sign: () => "" },
    signerOf: (secret) => ({ key: CRYPTO.hash(secret), sign: () => "" }),
    mesh: ALONE,
    founder: ALONE,
    era: () => undefined,
    standing: () => undefined,
    isAlone: () => true,
    operationsFor: (ledger) => ledger.size("members") === 0 ? [[btoa(ALONE)]] : [],
  };
}

function policyFault(path: string, data: string, ruleSet: number): string | undefined {
  return policyFaults(
    CRYPTO.hash(`${ruleSet} ${path} ${data}`),
    () => agreedPolicyProblem(`/agreed/${path}`, Buffer.from(data, "base64"), ruleSet >= BORROW_RULE_SET),
  );
}

/** The node's own log only saves checking signatures twice: the result does not depend on it. */
function membershipAfter(log: readonly string[], offered: readonly string[], kept: StoredMembership) {
  const operations = new Operations(kept.membership.id);
  const add = (text: string) => {
    try {
      return operations.add(new Uint8Array(Buffer.from(text, "base64")), kept.operations) !== undefined;
    } catch {
      // The operation is invalid. Adding it does no I/O, so every node finds the same.
      return false;
    }
  };
  log.forEach(add);
  const added = offered.filter(add);
  return { added, members: operations.size === 0 ? new Map() : membersOf(operations.membership) };
}

function operationsFor(ledger: Ledger, kept: StoredMembership): string[][] {
  const textOf = (members: Iterable<[string, Member]>) =>
    [...members].flatMap(([key, { name, role }]) => role === "removed" ? [] : `${key} ${name} ${role}`).sort()
      .join();
  if (textOf(ledger.all("members")) === textOf(membersOf(kept.membership))) return [];
  const known = new Set(ledger.all("operations").map(([, text]) => text));
  const groups: string[][] = [];
  let length = Infinity;
  for (const { bytes } of kept.operations) {
    const text = Buffer.from(bytes).toString("base64");
    if (known.has(text)) continue;
    if (length > GROUP_LENGTH) {
      groups.push([]);
      length = 0;
    }
    groups.at(-1)!.push(text);
    length += text.length;
  }
  return groups;
}

function membersOf({ members }: Membership): Map<string, Member> {
  return new Map(
    [...members].map(([key, { name, role, removed }]) => [key, { name, role: removed ? "removed" : role }]),
  );
}

function textSigner({ key, sign }: ByteSigner): Signer {
  return { key, sign: (text) => Buffer.from(sign(Buffer.from(text))).toString("base64") };
}

/** Memoizes a bounded number of results. */
function memo<T>(max: number): (key: string, compute: () => T) => T {
  const results = new Map<string, T>();
  return (key, compute) => {
    if (results.size >= max && !results.has(key)) results.clear();
    return results.getOrInsertComputed(key, compute);
  };
}
