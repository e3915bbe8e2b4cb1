import { z } from "zod";
import { Serial } from "../../lib/async/serial.ts";
import { proxyAdvice } from "../../lib/io/http_client.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf, replaceFile } from "../../os/mod.ts";
import type { BandwidthSettings, S3, UploadLimit } from "./bucket/mod.ts";
import { BUCKET, type BucketSettings, type VaultStore } from "./store/mod.ts";

const load = (): Promise<typeof import("./bucket/mod.ts")> => import(import.meta.resolve("./bucket/mod.ts"));

/** What it means for each command that the bucket keeps its old versions. */
const KEPT = {
  add: "So data that leaves the vault is still billed",
  rekey: "So the old paper key still opens the earlier states",
  drop: "So the volume's data is only hidden, and is still billed",
};

/** A volume that this node stores in a bucket, and the name of the last head that it saw there. */
export interface StoredVolume {
  readonly folder: string;
  readonly headName?: string;
}

export type BucketLocation = Pick<BucketSettings, "bucket">;

/** The buckets that a home knows, by their `s3://` names. Their keys are in one file of the home, and nowhere else. */
export class Buckets {
  readonly #open = new Map<string, S3>();
  #limit: UploadLimit | undefined;
  readonly #saving = new Serial();
  /** Resolves when the leases of the closed stores are given back. */
  released: Promise<unknown> = Promise.resolve();

  constructor(
    readonly file: string,
    readonly bandwidth: () => BandwidthSettings | undefined = () => undefined,
  ) {}

  /** Since the node's start. */
  requestsOf({ bucket }: BucketLocation): number {
    return this.#open.get(bucket)?.requests ?? 0;
  }

  async connect(place: BucketLocation, signal: AbortSignal): Promise<VaultStore> {
    const { BucketStore } = await load();
    return new BucketStore(
      await this.client(place),
      signal,
      (one) => this.released = Promise.all([this.released, one]).then(() => {}),
    );
  }

  /** Deletes the hidden versions that a command has left in a bucket with versioning. Returns a warning if they stay. */
  async deleteVersions(
    place: BucketLocation,
    folder: string,
    after: keyof typeof KEPT,
    signal: AbortSignal,
  ): Promise<string[]> {
    const { deleteProbes, deleteVersions, earlierHeads } = await load();
    const s3 = await this.client(place);
    let refusal = await deleteProbes(s3, signal);
    if (after !== "add") {
      refusal = await deleteVersions(
        s3,
        `${folder}/`,
        after === "drop" ? (all) => all : earlierHeads,
        signal,
      );
    }
    if (refusal === undefined) return [];
    return [
      `The bucket keeps old versions, and did not let them be deleted (${refusal}). ${KEPT[after]}. ` +
      "A lifecycle rule that expires noncurrent versions removes them, once any Object Lock has ended",
    ];
  }

  async #uploadLimit(): Promise<UploadLimit> {
    const { UploadLimit } = await load();
    return this.#limit ??= new UploadLimit(this.bandwidth);
  }

  async client({ bucket }: BucketLocation): Promise<S3> {
    const [{ S3 }, all, limit] = await Promise.all([
      load(),
      this.#read(),
      this.#uploadLimit(),
      this.released,
    ]);
    return this.#open.getOrInsertComputed(bucket, () => {
      const settings = all.find((one) => one.bucket === bucket);
      if (settings) return new S3(settings, undefined, limit);
      throw new NineError(
        "EACCES",
        `The keys of ${bucket} are missing in this data directory: run lux9 vault add again`,
      );
    });
  }

  /**
   * Tries a command's settings, which complete or replace the stored ones, and keeps them if they work.
   * Only `add` replaces the endpoint or the keys of a bucket that has `volumes`: other keys may be read-only.
   */
  async learn(
    bucket: string,
    given: Record<string, unknown>,
    { use, volumes, signal }: {
      use: "add" | "restore" | "check";
      volumes: readonly StoredVolume[];
      signal: AbortSignal;
    },
  ): Promise<void> {
    const stored = (await this.#read()).find((one) => one.bucket === bucket);
    const isElsewhere = stored !== undefined && (given.endpoint ?? stored.endpoint) !== stored.endpoint;
    const isUsed = volumes.length > 0;
    if (isUsed && isElsewhere && use !== "add") {
      throw new NineError(
        "EEXIST",
        `This node uses ${bucket} at ${stored.endpoint}. If it has moved, run lux9 vault add with the new --endpoint. ` +
          "To read another bucket of that name, use another --home",
      );
    }
    if (isUsed && stored && use !== "add") return;
    const { data: settings, error } = BUCKET.safeParse({
      writer: stored?.writer ?? crypto.randomUUID(),
      ...!isElsewhere && stored,
      // An option that was left out must not erase the stored setting.
      ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
      bucket,
    });
    if (error) throw new NineError("EINVAL", `The bucket cannot be used: ${error.issues[0].message}`);
    const { S3, hasConditionalWrites } = await load();
    const s3 = new S3(settings, undefined, await this.#uploadLimit());
    await checkReachable(s3, signal);
    if (use === "add" && await hasConditionalWrites(s3, signal)) settings.isSingleWriter = undefined;
    else if (use === "add" && !settings.isSingleWriter) {
      throw new NineError(
        "EOPNOTSUPP",
        `${settings.endpoint} lacks conditional writes, so two nodes could destroy each other's changes. ` +
          "If only this node ever writes there, pass --single-writer",
      );
    }
    if (isUsed && isElsewhere) await checkMoved(new S3(stored), s3, volumes, signal);
    if (use !== "check") await this.#save(bucket, [settings]);
    s3.requests += this.requestsOf({ bucket });
    this.#open.set(bucket, s3);
  }

  forget({ bucket }: BucketLocation): Promise<void> {
    this.#open.delete(bucket);
    return this.#save(bucket, []);
  }

  #save(bucket: string, settings: readonly BucketSettings[]): Promise<void> {
    return this.#saving.run(async () => {
      const others = (await this.#read()).filter((one) => one.bucket !== bucket);
      await replaceFile(this.file, JSON.stringify([...others, ...settings]));
    });
  }

  async #read(): Promise<BucketSettings[]> {
    const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(this.file)) ?? "[]";
    try {
      return z.array(BUCKET).parse(JSON.parse(text));
    } catch {
      // The parser's message could quote a key.
      throw new NineError(
        "EINVAL",
        `${this.file} is damaged: move it away, as it may still have keys that you need, and run lux9 vault add again`,
      );
    }
  }
}

/** Also drops a session token from the settings if the keys work only without it. */
async function checkReachable(s3: S3, signal: AbortSignal): Promise<void> {
  try {
    await s3.list("lux9-", signal, { folders: true });
  } catch (thrown) {
    const { id, secret, token } = s3.settings.keys;
    if (token && errnoOf(thrown) !== Errno.EHOSTUNREACH) {
      // The shell may have a token of other keys, as from a login at another provider.
      s3.settings.keys = { id, secret };
      return await checkReachable(s3, signal).catch(() => Promise.reject(thrown));
    }
    if (errnoOf(thrown) !== Errno.EHOSTUNREACH) throw thrown;
    throw new NineError("EHOSTUNREACH", `${reasonOf(thrown)}. ${await proxyAdvice()}`);
  }
}

/** Throws unless the new endpoint leads to the same bucket, or has taken over the volumes from one that no longer answers. */
async function checkMoved(
  old: S3,
  next: S3,
  volumes: readonly StoredVolume[],
  signal: AbortSignal,
): Promise<void> {
  const { BucketStore, isSameBucket } = await load();
  // A closed account fails in many ways. The heads decide then.
  const isSame = await isSameBucket(next, old, signal).catch(() => undefined);
  if (isSame) return;
  let hasMoved = isSame === undefined;
  const store = new BucketStore(next, signal, () => {});
  for (const { folder, headName = "" } of volumes) {
    const heads = await ignoreErrno(["ENOENT"], store.heads(folder)) ?? [];
    hasMoved &&= heads.some((name) => name >= headName);
  }
  if (hasMoved) return;
  throw new NineError(
    "EEXIST",
    `This node uses ${old.settings.bucket} at ${old.settings.endpoint}, and ${next.settings.endpoint} has another bucket ` +
      "of that name: choose another prefix there, or run lux9 vault rm first",
  );
}
