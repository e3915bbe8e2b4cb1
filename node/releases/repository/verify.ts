/**
 * The client workflow of TUF. The store of tuf-js makes every check. Its `Updater` is not used, as it takes the time from the
 * clock, writes trusted metadata without rename or fsync, and cannot list targets.
 */
import { Buffer } from "node:buffer";
import { basename, dirname } from "node:path";
import { BadVersionError, EqualVersionError, ExpiredMetadataError } from "tuf-js/dist/error.js";
import { TrustedMetadataStore } from "tuf-js/dist/store.js";
import { z } from "zod";
import { escapeText } from "../../../lib/text/escape.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf, replaceFile } from "../../../os/mod.ts";
import { parseJson, SHA256, sha256 } from "../manifest/mod.ts";
import { lockFolder } from "./lock_folder.ts";
import { readWhole, type RepositorySource } from "./source.ts";

const ROOT_BYTES_MAX = 512 * 1024;
const TIMESTAMP_BYTES_MAX = 16 * 1024;
const METADATA_BYTES_MAX = 8 * 1024 * 1024;
const ROOTS_MAX = 1024;

export interface TrustOptions {
  readonly source: RepositorySource;
  /** Keeps the pinned root and the newest metadata seen, so that older metadata is refused. */
  readonly stateFolder?: string;
  /** The fingerprint that the first root must have. Without it, the root that comes first is pinned. */
  readonly root?: string;
  /** The time by which metadata expires. With 0 none does. */
  readonly nowMs?: number;
  /** The command that signs anew, for messages. */
  readonly command?: string;
  readonly signal?: AbortSignal;
}

export interface Target {
  readonly length: number;
  readonly sha256: string;
  readonly custom: Readonly<Record<string, unknown>>;
}

/** The signed contents of a repository. */
export interface Verified {
  readonly source: RepositorySource;
  /** The fingerprint: the SHA-256 of `1.root.json`. It stays when keys are replaced. */
  readonly root: string;
  /** Counts the signings. */
  readonly version: number;
  readonly expiresMs: number;
  readonly hasHashPrefixes: boolean;
  readonly targets: ReadonlyMap<string, Target>;
}

const TRUSTED = z.object({
  fingerprint: SHA256,
  root: z.string(),
  timestamp: z.string().optional(),
  snapshot: z.string().optional(),
  targets: z.string().optional(),
});
type Trusted = z.infer<typeof TRUSTED>;

/**
 * Reads and verifies a repository's metadata. Throws ENOENT if it has none, ESTALE for expired or older metadata, and EPERM
 * for a wrong signature or hash. No time is stored, so a wrong clock has no effect once it is set right.
 */
export async function verifyRepository(options: TrustOptions): Promise<Verified> {
  const { source, stateFolder, root, signal } = options;
  using _lock = stateFolder === undefined ? undefined : await lockFolder(stateFolder);
  const file = stateFolder && `${stateFolder}/trusted.json`;
  const before = file && await ignoreErrno(["ENOENT"], Deno.readTextFile(file));
  const label = `${file} (remove it to trust the repository anew)`;
  const kept = file && before !== undefined ? parseJson(TRUSTED, before, label) : undefined;
  const trusted = kept && (root ?? kept.fingerprint) === kept.fingerprint
    ? kept
    : await firstRoot(source, root, signal);
  if (trusted === kept && !isIntactRoot(kept.root)) {
    throw new NineError("EINVAL", `${label} is not valid: its copy of the root is damaged`);
  }
  try {
    return await update(trusted, options);
  } finally {
    // Also after a failure: a key that a new root has replaced is never trusted again (5.3.8).
    const after = JSON.stringify(trusted);
    if (file && after !== before) await replaceFile(file, after);
  }
}

/** The verified contents of a target. */
export async function readTarget(
  { source, targets, hasHashPrefixes }: Verified,
  path: string,
  bytesMax: number,
  signal?: AbortSignal,
): Promise<Uint8Array> {
  const target = targets.get(path);
  if (!target) throw new NineError("ENOENT", `${source.label} has no signed ${path}`);
  if (target.length > bytesMax) {
    throw new NineError(
      "EFBIG",
      `${path} of ${source.label} has ${target.length} bytes; the limit is ${bytesMax}`,
    );
  }
  const file = hasHashPrefixes ? targetFile(path, target.sha256) : `targets/${path}`;
  const bytes = await readPresent(source, file, target.length, signal);
  if (sha256(bytes) !== target.sha256) {
    throw new NineError(
      "EPERM",
      `${file} of ${source.label} was altered or cut short: its hash is not the signed one`,
    );
  }
  return bytes;
}

/** The name of a target in a repository with consistent snapshots (6.2.1). */
export function targetFile(path: string, hash: string): string {
  return `targets/${dirname(path)}/${hash}.${basename(path)}`;
}

/** Follows the chain of roots from `first` (5.3). Each is signed by the one before, and is passed to `take`. */
export async function followRoots(
  source: RepositorySource,
  first: string,
  take: (root: string) => void,
  signal?: AbortSignal,
): Promise<TrustedMetadataStore> {
  const store = checked(source, "root", () => new TrustedMetadataStore(Buffer.from(first)));
  for (let count = 0; count < ROOTS_MAX; count++) {
    const path = `metadata/${store.root.signed.version + 1}.root.json`;
    const bytes = await ignoreErrno(["ENOENT"], readWhole(source, path, ROOT_BYTES_MAX, signal));
    if (!bytes) break;
    checked(source, path, () => store.updateRoot(Buffer.from(bytes)));
    take(Buffer.from(bytes).toString());
  }
  return store;
}

export async function firstRoot(
  source: RepositorySource,
  pinned?: string,
  signal?: AbortSignal,
): Promise<Trusted> {
  const path = "metadata/1.root.json";
  const bytes = await ignoreErrno(["ENOENT", "ENOTDIR"], readWhole(source, path, ROOT_BYTES_MAX, signal));
  if (!bytes) throw new NineError("ENOENT", `${source.label} is no signed repository: it has no ${path}`);
  const fingerprint = sha256(bytes);
  if (pinned !== undefined && fingerprint !== pinned) {
    throw new NineError(
      "EPERM",
      `${source.label} has the root ${fingerprint}, and the trusted one is ${pinned}`,
    );
  }
  const root = Buffer.from(bytes).toString();
  checked(source, path, () => new TrustedMetadataStore(Buffer.from(root)));
  return { fingerprint, root };
}

/** Whether a root parses, and is signed by its own keys. */
function isIntactRoot(root: string): boolean {
  try {
    new TrustedMetadataStore(Buffer.from(root));
    return true;
  } catch {
    return false;
  }
}

/** Stores each piece of metadata in `trusted` as soon as it is verified. */
async function update(trusted: Trusted, options: TrustOptions): Promise<Verified> {
  const { source, signal, nowMs = Date.now(), command = "lux9 release" } = options;
  const store = await followRoots(source, trusted.root, (root) => trusted.root = root, signal);
  const { keys, consistentSnapshot } = store.root.signed;
  const other = Object.values(keys).find(({ keyType }) => keyType !== "ed25519");
  if (other) {
    throw new NineError(
      "EINVAL",
      `${source.label} has a key of type ${escapeText(other.keyType)}: use ed25519`,
    );
  }
  // The store has no option for its time.
  Object.assign(store, { referenceTime: new Date(nowMs) });

  async function load(
    role: "timestamp" | "snapshot" | "targets",
    meta: { version: number; length?: number } | undefined,
    check: (bytes: Buffer, isKept: boolean) => void,
  ): Promise<void> {
    try {
      if (trusted[role] !== undefined) {
        check(Buffer.from(trusted[role]), true);
        if (role !== "timestamp") return;
      }
    } catch {
      /* It is outdated, or its key was replaced. The store still holds its version against rollbacks. */
    }
    const path = `metadata/${meta && consistentSnapshot ? `${meta.version}.` : ""}${role}.json`;
    const bytesMax = meta ? Math.min(meta.length ?? Infinity, METADATA_BYTES_MAX) : TIMESTAMP_BYTES_MAX;
    const bytes = Buffer.from(await readPresent(source, path, bytesMax, signal));
    try {
      check(bytes, false);
      trusted[role] = bytes.toString();
    } catch (thrown) {
      if (thrown instanceof EqualVersionError) return;
      if (!(thrown instanceof ExpiredMetadataError)) throw refused(source, path, thrown);
      const isRoot = store.root.signed.isExpired(new Date(nowMs));
      const expires = isRoot ? store.root.signed.expires : store.timestamp!.signed.expires;
      throw new NineError(
        "ESTALE",
        `The ${isRoot ? "root" : "signature"} of ${source.label} has expired: it was valid until ${
          escapeText(expires)
        }, ` +
          `and this machine's clock says ${
            new Date(nowMs).toISOString().slice(0, 19)
          }Z. Set the clock if it is wrong; ` +
          `else the publisher runs ${command} ${isRoot ? "rekey" : "refresh"}`,
      );
    }
  }

  await load("timestamp", undefined, (bytes) => store.updateTimestamp(bytes));
  await load("snapshot", store.timestamp!.signed.snapshotMeta, (bytes, isKept) => {
    store.updateSnapshot(bytes, isKept);
  });
  const meta = store.snapshot!.signed.meta["targets.json"];
  if (!meta) throw new NineError("EINVAL", `The snapshot of ${source.label} names no targets.json`);
  await load("targets", meta, (bytes) => store.updateDelegatedTargets(bytes, "targets", "root"));

  const targets = new Map<string, Target>();
  for (const { path, length, hashes: { sha256 }, custom } of Object.values(store.targets!.signed.targets)) {
    if (SHA256.safeParse(sha256).success) targets.set(path, { length, sha256, custom });
  }
  const all = [store.root, store.timestamp!, store.snapshot!, store.targets!];
  return {
    source,
    root: trusted.fingerprint,
    version: store.timestamp!.signed.version,
    expiresMs: Math.min(...all.map(({ signed }) => Date.parse(signed.expires))),
    hasHashPrefixes: consistentSnapshot,
    targets,
  };
}

async function readPresent(
  source: RepositorySource,
  path: string,
  bytesMax: number,
  signal?: AbortSignal,
): Promise<Uint8Array> {
  try {
    return await readWhole(source, path, bytesMax, signal);
  } catch (thrown) {
    throw errnoOf(thrown) === Errno.ENOENT ? missing(source, path) : thrown;
  }
}

export function missing(source: RepositorySource, path: string): NineError {
  return new NineError(
    "ENOENT",
    `${source.label} lacks ${path}: it has not arrived yet, or must be published again`,
  );
}

function checked<T>(source: RepositorySource, path: string, check: () => T): T {
  try {
    return check();
  } catch (thrown) {
    throw refused(source, path, thrown);
  }
}

function refused({ label }: RepositorySource, path: string, thrown: unknown): NineError {
  const reason = escapeText(reasonOf(thrown).slice(0, 200));
  return thrown instanceof BadVersionError
    ? new NineError(
      "ESTALE",
      `${path} of ${label} is older than metadata seen before, and is refused (${reason})`,
    )
    : new NineError(
      "EPERM",
      `${path} of ${label} is unsigned, altered or cut short, and is refused (${reason})`,
    );
}
