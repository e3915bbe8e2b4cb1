/**
 * The report that a lost holder's node leaves beside the lock's note. It stops the lock until a user removes it. Every member can
 * read it, so the paths are encrypted under their volume's key.
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from "node:crypto";
import { z } from "zod";
import type { Ledger } from "../../mesh/consensus/ledger/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { Host } from "./host.ts";
import { reportPath } from "./note_files.ts";

/** With these bounds, a report fits into a file of `/agreed`. */
const ENTRIES_MAX = 8;
const PATHS_MAX = 10;
const TEXT_CHARS_MAX = 1500;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

const REPORT = z.array(z.object({ share: z.string().max(64), node: z.string().max(64), sealed: z.string() }))
  .max(ENTRIES_MAX);

/** Adds this node's late changes in one volume to the lock's report. It shows here at once, and this resolves when it is final. */
export function reportLateFiles(
  { agreed, onError }: Host,
  lease: string,
  share: string,
  store: VolumeStore,
  paths: readonly string[],
): Promise<void> {
  const named = paths.slice(0, PATHS_MAX).join(", ").slice(0, TEXT_CHARS_MAX);
  const text = paths.length > PATHS_MAX ? `${named} and ${paths.length - PATHS_MAX} more` : named;
  const entry = { share, node: agreed.member, sealed: seal(store, text) };
  const report = [...readReport(agreed.provisional, lease), entry].slice(-ENTRIES_MAX);
  const path = reportPath(lease);
  const data = Buffer.from(`${JSON.stringify(report)}\n`).toString("base64");
  return agreed.submit({ kind: "write", path, data, mode: 0o644, time: Date.now() }).then((refusal) => {
    if (refusal) onError(`/agreed/${path}`, new NineError(refusal.code, refusal.reason));
  });
}

/** The files of one volume that the lock's report names, and the nodes that have changed them. */
export function reportedFiles(
  ledger: Ledger,
  lease: string,
  share: string,
  store: VolumeStore,
): { files: string; nodes: string } | undefined {
  const entries = readReport(ledger, lease).filter((one) => one.share === share);
  if (entries.length === 0) return undefined;
  return {
    files: [...new Set(entries.map(({ sealed }) => unseal(store, sealed)))].join(", "),
    nodes: [...new Set(entries.map(({ node }) => ledger.nameOf(node)))].join(" and "),
  };
}

function readReport(ledger: Ledger, lease: string): z.infer<typeof REPORT> {
  const data = ledger.get("files", reportPath(lease))?.data;
  try {
    return data === undefined ? [] : REPORT.parse(JSON.parse(Buffer.from(data, "base64").toString()));
  } catch {
    // Any member can write any text there.
    return [];
  }
}

function seal(store: VolumeStore, text: string): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv("aes-256-gcm", keyOf(store), nonce);
  return Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString("base64");
}

function unseal(store: VolumeStore, sealed: string): string {
  const bytes = Buffer.from(sealed, "base64");
  try {
    const decipher = createDecipheriv("aes-256-gcm", keyOf(store), bytes.subarray(0, NONCE_BYTES));
    decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()])
      .toString();
  } catch {
    // The report stops the lock even if its names are damaged.
    return "some files";
  }
}

function keyOf({ index }: VolumeStore): Uint8Array {
  return createHmac("sha256", index.meta("key") as Uint8Array).update("late files").digest();
}
