import { z } from "zod";
import { exists, ignoreErrno, NineError, removeQuietly, replaceFile } from "../../../os/mod.ts";
import { newSecret, pemOf, secretInPem, type SigningKey, signingKey } from "../../../lib/signing/mod.ts";
import { parseJson, SHA256, sha256 } from "../manifest/mod.ts";
import { lockFolder } from "./lock_folder.ts";
import { keyId, keyIdIn, rootText, signingTexts } from "./metadata.ts";
import { readWhole, type RepositoryStore } from "./source.ts";
import { firstRoot, followRoots, type Target, targetFile, verifyRepository } from "./verify.ts";

/** How the verification of a damaged repository fails. After a mere read error, it may still hold a thief's signing. */
const DAMAGED = ["ENOENT", "ENOTDIR", "EINVAL", "EFBIG", "EPERM", "ESTALE"] as const;

const DAY_MS = 86_400_000;
const VALID_MS = 90 * DAY_MS;
const ROOT_VALID_MS = 3650 * DAY_MS;
/** A client or a cache may still be reading the signings before the last. */
const SIGNINGS_KEPT = 5;
/** Small steps back, as NTP makes them, are no wrong clock. */
const CLOCK_SLACK_MS = 3_600_000;
const REASON_LENGTH_MAX = 200;

export interface PublisherOptions {
  /** A private folder for the signing key and the record. */
  readonly keyFolder: string;
  readonly store: RepositoryStore;
  /** How long a signing is valid. It is remembered for later ones. */
  readonly validMs?: number;
  readonly nowMs?: number;
  /** `lux9 release` or `lux9 registry`, for messages. */
  readonly command?: string;
  /** `sign` and `rekey` make their checks, and write nothing. */
  readonly isDry?: boolean;
}

/** Steps of a rekey that run once all checks have passed, and before anything is signed. A dry run skips them. */
export interface RekeySteps {
  /** Gets the right to write the repository. */
  takeOver?(): Promise<void>;
  /** Makes a key that replaces the root key, and stores it durably. */
  newRootKey?(): Promise<SigningKey>;
}

const RECORD = z.object({
  roots: z.array(z.string()).min(1),
  version: z.number().int().min(0),
  signedMs: z.number(),
  validMs: z.number().positive(),
  targets: z.array(
    z.tuple([
      z.string(),
      z.object({ length: z.number(), sha256: SHA256, custom: z.record(z.string(), z.unknown()) }),
    ]),
  ),
  /** Withdrawn paths that a rekey has dropped. */
  retired: z.array(z.string()).optional(),
});
type SignedRecord = z.infer<typeof RECORD>;

/**
 * Signs a repository. It signs its own record of the targets, never the repository's list, so that nothing that a thief of the
 * key has added is signed again. Only one publisher of a key folder is open at a time.
 */
export class Publisher implements Disposable {
  readonly store: RepositoryStore;
  readonly nowMs: number;
  /** Changes take effect at `sign`. */
  readonly targets: Map<string, Target>;
  readonly #options: PublisherOptions;
  readonly #lock: Disposable;
  #record: SignedRecord;

  private constructor(options: PublisherOptions, record: SignedRecord, lock: Disposable) {
    this.store = options.store;
    this.nowMs = options.nowMs ?? Date.now();
    this.targets = new Map(record.targets);
    this.#options = options;
    this.#record = record;
    this.#lock = lock;
  }

  /** Makes a signing key and an empty repository. The caller has stored the root key. */
  static create(options: PublisherOptions, rootKey: SigningKey): Promise<Publisher> {
    return Publisher.#locked(options, async (_, lock) => {
      await Publisher.requireNew(options);
      const empty = { roots: [], version: 0, signedMs: 0, validMs: VALID_MS, targets: [] };
      return await new Publisher(options, empty, lock).#withNewKey(rootKey);
    });
  }

  /** Throws EEXIST as `create` would. */
  static async requireNew({ keyFolder, store, command = "lux9 release" }: PublisherOptions): Promise<void> {
    const hasKeys = exists(`${keyFolder}/signed.json`);
    if (!hasKeys && !await ignoreErrno(["ENOENT"], firstRoot(store))) return;
    const found = hasKeys ? `${keyFolder} has keys` : `${store.label} is a repository`;
    throw new NineError("EEXIST", `${found} already: ${command} rekey makes a new signing key`);
  }

  /** Throws ENOENT as `open` would. */
  static requireKeys(keyFolder: string, command: string): void {
    if (!exists(`${keyFolder}/signed.json`)) throw noKeys(keyFolder, command);
  }

  /** Throws ESTALE if the repository was signed elsewhere since. One that is older or damaged is repaired by `sign`. */
  static open(options: PublisherOptions): Promise<Publisher> {
    return Publisher.#locked(options, async (record, lock) => {
      const { keyFolder, store, command = "lux9 release" } = options;
      if (!record) throw noKeys(keyFolder, command);
      await ignoreErrno(["ENOENT"], firstRoot(store, sha256(record.roots[0])));
      if ((await laterRoots(store, record.roots)).length > 0) {
        throw new NineError(
          "ESTALE",
          `This signing key was replaced: publish where ${command} rekey was run`,
        );
      }
      const found = await ignoreErrno(DAMAGED, verifyRepository({ source: store, nowMs: 0 }));
      const hasLastRoot =
        (await laterRoots(store, record.roots.slice(0, 1))).length === record.roots.length - 1;
      if (found && hasLastRoot && found.version > record.version) {
        throw new NineError(
          "ESTALE",
          `${store.label} was signed with this key elsewhere: it is at signing ${found.version}, and the last one here was ` +
            `${record.version}. The key may be stolen: ${command} rekey replaces it`,
        );
      }
      return new Publisher(options, record, lock);
    });
  }

  /**
   * Replaces the signing key and renews the root. Where the key folder has no current record, the repository's targets are
   * taken over, if `adopt` resolves for them. Returns also the targets that were in the repository and are not signed again.
   */
  static rekey(
    options: PublisherOptions,
    rootKey: SigningKey,
    adopt: (targets: ReadonlyMap<string, Target>) => void | Promise<void>,
    steps: RekeySteps = {},
  ): Promise<{ publisher: Publisher; dropped: string[] }> {
    return Publisher.#locked(options, async (kept, lock) => {
      const { store } = options;
      if (kept) await ignoreErrno(["ENOENT"], firstRoot(store, sha256(kept.roots[0])));
      const known = kept?.roots ?? [(await firstRoot(store)).root];
      const roots = [...known, ...await laterRoots(store, known)];
      if (keyIdIn(roots.at(-1)!, "root") !== keyId(rootKey)) {
        const wasRootKey = roots.some((root) => keyIdIn(root, "root") === keyId(rootKey));
        const advice = wasRootKey ? " any more: give the one that --new-root-key has written" : "";
        throw new NineError("EPERM", `This is not the root key of ${store.label}${advice}`);
      }
      const reading = verifyRepository({ source: store, nowMs: 0 });
      let record = kept?.roots.length === roots.length ? kept : undefined;
      const found = await (record ? ignoreErrno(DAMAGED, reading) : reading);
      if (!record) {
        const { targets, version } = found!;
        await adopt(targets);
        // A thief may have signed a huge version. Clients forget versions with the key that signed them.
        record = { roots, version: version % 2 ** 31, signedMs: 0, validMs: VALID_MS, targets: [...targets] };
      }
      const publisher = new Publisher(options, record, lock);
      publisher.#keepWithdrawals([...found?.targets ?? [], ...kept?.targets ?? []]);
      await publisher.#withNewKey(rootKey, steps);
      const dropped = [...found?.targets ?? []]
        .filter(([path, { sha256 }]) => publisher.targets.get(path)?.sha256 !== sha256)
        .map(([path]) => path);
      return { publisher, dropped };
    });
  }

  static async #locked<T>(
    { keyFolder, isDry }: PublisherOptions,
    use: (record: SignedRecord | undefined, lock: Disposable) => Promise<T>,
  ): Promise<T> {
    // Locking would make a missing folder.
    const lock = isDry && !exists(keyFolder) ? new DisposableStack() : await lockFolder(keyFolder);
    try {
      const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${keyFolder}/signed.json`));
      return await use(
        text === undefined ? undefined : parseJson(RECORD, text, `${keyFolder}/signed.json`),
        lock,
      );
    } catch (thrown) {
      lock[Symbol.dispose]();
      throw thrown;
    }
  }

  /** The repository's fingerprint. */
  get root(): string {
    return sha256(this.#record.roots[0]);
  }

  /** When the last signing expires. */
  get expiresMs(): number {
    return Math.min(this.#record.signedMs + this.#record.validMs, this.#rootExpiresMs);
  }

  get keyFile(): string {
    return this.#keyFile(keyIdIn(this.#record.roots.at(-1)!, "targets"));
  }

  /**
   * Writes a target, stamped with the time. Throws EEXIST if the path has other contents: a published version never changes.
   * Publishing the same contents again repairs the repository.
   */
  async add(path: string, contents: string, custom: object): Promise<void> {
    const bytes = new TextEncoder().encode(contents);
    this.checkAdd(path, contents);
    await this.store.replace(targetFile(path, sha256(bytes)), bytes);
    if (this.targets.has(path)) return;
    this.targets.set(path, {
      length: bytes.length,
      sha256: sha256(bytes),
      custom: { ...custom, publishedMs: this.nowMs },
    });
  }

  /** Throws as `add` would, before anything large is stored. */
  checkAdd(path: string, contents: string): void {
    const { signedMs } = this.#record;
    // A release dated in the past would skip the lag of `stable`.
    if (this.nowMs < signedMs - CLOCK_SLACK_MS) {
      throw new NineError(
        "EINVAL",
        `This machine's clock says ${new Date(this.nowMs).toISOString()}, before the last signing at ${
          new Date(signedMs).toISOString()
        }. Set the clock; if it is right, run ${this.#command} refresh`,
      );
    }
    if ((this.targets.get(path)?.sha256 ?? sha256(contents)) !== sha256(contents)) {
      throw new NineError(
        "EEXIST",
        `${path} is published already, with other contents: give it a new version`,
      );
    }
  }

  /** Marks a target, which stays listed so that its version is never used again. Returns the reason: the given one, else an earlier one. */
  withdraw(path: string, given?: string): string {
    const target = this.targets.get(path)!;
    const reason = given ?? String(target.custom.withdrawn ?? "no reason was given");
    this.targets.set(path, { ...target, custom: { ...target.custom, withdrawn: reason } });
    return reason;
  }

  isWithdrawn(path: string): boolean {
    return this.targets.get(path)?.custom.withdrawn !== undefined ||
      this.#record.retired?.includes(path) === true;
  }

  /** Signs the targets. Clients see the whole change or none of it; after a crash the next signing completes it. */
  async sign(): Promise<void> {
    const { store, nowMs } = this;
    const key = signingKey(secretInPem(await Deno.readTextFile(this.keyFile)));
    if (this.#rootExpiresMs <= nowMs) {
      throw new NineError(
        "ESTALE",
        `The root has expired by this machine's clock: ${this.#command} rekey renews it`,
      );
    }
    if (this.#options.isDry) return;
    for (const [path, target] of this.targets) {
      // A clock that was ahead would else keep the release out of `stable` until that date.
      if (Number(target.custom.publishedMs) > nowMs + CLOCK_SLACK_MS) {
        this.targets.set(path, { ...target, custom: { ...target.custom, publishedMs: nowMs } });
      }
    }
    const { roots } = this.#record;
    const version = this.#record.version + 1;
    const validMs = this.#options.validMs ?? this.#record.validMs;
    const texts = signingTexts(version, nowMs + validMs, this.targets, key);
    this.#record = { ...this.#record, version, signedMs: nowMs, validMs, targets: [...this.targets] };
    await replaceFile(`${this.#options.keyFolder}/signed.json`, JSON.stringify(this.#record));
    for (const [i, root] of roots.entries()) {
      const path = `metadata/${i + 1}.root.json`;
      const present = await readWhole(store, path, root.length).catch(() => undefined);
      if (!present || sha256(present) !== sha256(root)) await store.replace(path, root);
    }
    // One that `open` did not follow is forged, and would stop every client.
    await store.remove(`metadata/${roots.length + 1}.root.json`);
    for (const [name, text] of texts) await store.replace(`metadata/${name}`, text);
    for (const role of ["targets", "snapshot"]) {
      await store.remove(`metadata/${version - SIGNINGS_KEPT}.${role}.json`);
    }
  }

  [Symbol.dispose](): void {
    this.#lock[Symbol.dispose]();
  }

  /** The record may be from a backup. A thief's withdrawal stays too, which costs only a version number. */
  #keepWithdrawals(known: readonly (readonly [string, Target])[]): void {
    for (const [path, { custom: { withdrawn } }] of known) {
      if (typeof withdrawn !== "string" || this.isWithdrawn(path)) continue;
      if (this.targets.has(path)) this.withdraw(path, withdrawn.slice(0, REASON_LENGTH_MAX));
      else (this.#record.retired ??= []).push(path);
    }
  }

  async #withNewKey(rootKey: SigningKey, steps: RekeySteps = {}): Promise<this> {
    if (this.#options.isDry) return this;
    await steps.takeOver?.();
    const newRootKey = await steps.newRootKey?.();
    const { roots } = this.#record;
    const oldFile = roots.length > 0 ? this.keyFile : undefined;
    const secret = newSecret();
    const key = signingKey(secret);
    await replaceFile(this.#keyFile(keyId(key)), pemOf(secret));
    const root = rootText(
      roots.length + 1,
      this.nowMs + ROOT_VALID_MS,
      newRootKey ?? rootKey,
      key,
      newRootKey && rootKey,
    );
    this.#record = { ...this.#record, roots: [...roots, root] };
    await this.sign();
    if (oldFile) removeQuietly(oldFile);
    return this;
  }

  /** Named after the key, so that the record and its key change in one step. */
  #keyFile(id: string): string {
    return `${this.#options.keyFolder}/signing-${id.slice(0, 12).replace(/[^0-9a-f]/g, "_")}.key`;
  }

  get #rootExpiresMs(): number {
    return Date.parse(JSON.parse(this.#record.roots.at(-1)!).signed.expires);
  }

  get #command(): string {
    return this.#options.command ?? "lux9 release";
  }
}

/** The valid roots that the repository has after the known ones. */
async function laterRoots(store: RepositoryStore, known: readonly string[]): Promise<string[]> {
  const later: string[] = [];
  await ignoreErrno(
    ["EPERM", "ESTALE", "EFBIG"],
    followRoots(store, known.at(-1)!, (root) => later.push(root)),
  );
  return later;
}

function noKeys(keyFolder: string, command: string): NineError {
  return new NineError(
    "ENOENT",
    `${keyFolder} has no signing key: ${command} init makes a new repository, and ${command} rekey takes one over`,
  );
}
