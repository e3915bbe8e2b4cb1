/** Writes TUF's four kinds of metadata. One offline key signs the root, and one signing key the three others. */
import {
  Key,
  Metadata,
  MetaFile,
  Root,
  Signature,
  Snapshot,
  TargetFile,
  Targets,
  Timestamp,
} from "@tufjs/models";
import type { SigningKey } from "../../../lib/signing/mod.ts";
import { sha256 } from "../manifest/mod.ts";
import type { Target } from "./verify.ts";

const SPEC_VERSION = "1.0.31";

/** A root with a new root key is signed by `formerRootKey` too, as clients trust only that one so far (6.1). */
export function rootText(
  version: number,
  expiresMs: number,
  rootKey: SigningKey,
  signing: SigningKey,
  formerRootKey?: SigningKey,
): string {
  const root = new Root({ ...common(version, expiresMs), consistentSnapshot: true });
  root.addKey(tufKey(rootKey), "root");
  for (const role of ["targets", "snapshot", "timestamp"]) root.addKey(tufKey(signing), role);
  return formerRootKey ? signed(root, formerRootKey, rootKey) : signed(root, rootKey);
}

/** The files of one signing by name, in the order in which they must be written. */
export function signingTexts(
  version: number,
  expiresMs: number,
  entries: ReadonlyMap<string, Target>,
  key: SigningKey,
): [string, string][] {
  const fields = common(version, expiresMs);
  const all = new Targets(fields);
  for (const [path, { length, sha256, custom }] of entries) {
    all.addTarget(
      TargetFile.fromJSON(path, JSON.parse(JSON.stringify({ length, hashes: { sha256 }, custom }))),
    );
  }
  const metaOf = (text: string) =>
    new MetaFile({
      version,
      length: new TextEncoder().encode(text).length,
      hashes: { sha256: sha256(text) },
    });
  const targets = signed(all, key);
  const snapshot = signed(new Snapshot({ ...fields, meta: { "targets.json": metaOf(targets) } }), key);
  const timestamp = signed(new Timestamp({ ...fields, snapshotMeta: metaOf(snapshot) }), key);
  return [
    [`${version}.targets.json`, targets],
    [`${version}.snapshot.json`, snapshot],
    ["timestamp.json", timestamp],
  ];
}

/** The id of the key that a root names for a role. */
export function keyIdIn(root: string, role: "root" | "targets"): string {
  return JSON.parse(root).signed.roles[role].keyids[0];
}

/** The SHA-256 of the key's canonical JSON (4.2.1). */
export function keyId({ publicKey }: SigningKey): string {
  return sha256(
    JSON.stringify({ keytype: "ed25519", keyval: { public: publicKey.toHex() }, scheme: "ed25519" }),
  );
}

function tufKey(key: SigningKey): Key {
  const keyVal = { public: key.publicKey.toHex() };
  return new Key({ keyID: keyId(key), keyType: "ed25519", scheme: "ed25519", keyVal });
}

function common(version: number, expiresMs: number) {
  return {
    version,
    specVersion: SPEC_VERSION,
    expires: `${new Date(expiresMs).toISOString().slice(0, 19)}Z`,
  };
}

function signed(contents: Root | Targets | Snapshot | Timestamp, ...keys: SigningKey[]): string {
  const metadata = new Metadata(contents);
  for (const key of keys) {
    metadata.sign((bytes) => new Signature({ keyID: keyId(key), sig: key.sign(bytes).toHex() }), true);
  }
  return `${JSON.stringify(metadata.toJSON(), null, 1)}\n`;
}
