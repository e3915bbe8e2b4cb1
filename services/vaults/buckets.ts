import { z } from "zod";
import { Serial } from "../../lib/async/serial.ts";
import { NineError, replaceFile, unless } from "../../os/mod.ts";
import type { S3 } from "./bucket/mod.ts";
import { BUCKET, type BucketSettings, type VaultStore } from "./store/mod.ts";

const load = (): Promise<typeof import("./bucket/mod.ts")> => import(import.meta.resolve("./bucket/mod.ts"));

export type BucketPlace = Pick<BucketSettings, "bucket">;

/** The buckets that a home knows, by their `s3://` names. Their keys are in one file of the home, and nowhere else. */
export class Buckets {
  readonly #open = new Map<string, S3>();
  readonly #saving = new Serial();
  /** Resolves when the leases of the closed stores are given back. */
  released: Promise<unknown> = Promise.resolve();

  constructor(readonly file: string) {}

  /** Since the node's start. */
  requestsOf({ bucket }: BucketPlace): number {
    return this.#open.get(bucket)?.requests ?? 0;
  }

  async connect({ bucket }: BucketPlace, signal: AbortSignal): Promise<VaultStore> {
    const [{ BucketStore, S3 }, all] = await Promise.all([load(), this.#read(), this.released]);
    const s3 = this.#open.getOrInsertComputed(bucket, () => {
      const settings = all.find((one) => one.bucket === bucket);
      if (settings) return new S3(settings);
      throw new NineError(
        "EACCES",
        `The keys of ${bucket} are missing in this home: run lux9 vault add again`,
      );
    });
    return new BucketStore(
      s3,
      signal,
      (one) => this.released = Promise.all([this.released, one]).then(() => {}),
    );
  }

  /**
   * Tries a command's settings, which complete or replace the stored ones, and keeps them if they work.
   * A bucket that `isUsed` by a backup keeps its provider, and only `add` replaces its keys: others may be read-only.
   */
  async learn(
    bucket: string,
    given: Record<string, unknown>,
    { use, isUsed, signal }: { use: "add" | "restore" | "check"; isUsed: boolean; signal: AbortSignal },
  ): Promise<void> {
    const stored = (await this.#read()).find((one) => one.bucket === bucket);
    const isElsewhere = stored !== undefined && (given.endpoint ?? stored.endpoint) !== stored.endpoint;
    if (isUsed && isElsewhere) {
      throw new NineError(
        "EEXIST",
        `This node uses ${bucket} at ${stored.endpoint}: run lux9 vault rm first, or choose another prefix`,
      );
    }
    if (isUsed && stored && use !== "add") return;
    const { data: settings, error } = BUCKET.safeParse({
      writer: crypto.randomUUID(),
      ...!isElsewhere && stored,
      ...given,
      bucket,
    });
    if (error) throw new NineError("EINVAL", `The bucket cannot be used: ${error.issues[0].message}`);
    const { S3, hasConditionalWrites } = await load();
    const s3 = new S3(settings);
    await s3.list("lux9-", signal, { folders: true });
    if (use === "add" && await hasConditionalWrites(s3, signal)) settings.isSingleWriter = undefined;
    else if (use === "add" && !settings.isSingleWriter) {
      throw new NineError(
        "EOPNOTSUPP",
        `${settings.endpoint} lacks conditional writes, so two nodes could destroy each other's changes. ` +
          "If only this node ever writes there, pass --single-writer",
      );
    }
    if (use !== "check") await this.#save(bucket, [settings]);
    s3.requests += this.requestsOf({ bucket });
    this.#open.set(bucket, s3);
  }

  forget({ bucket }: BucketPlace): Promise<void> {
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
    const text = await unless(["ENOENT"], Deno.readTextFile(this.file)) ?? "[]";
    try {
      return z.array(BUCKET).parse(JSON.parse(text));
    } catch {
      // The parser's message could quote a key.
      throw new NineError("EINVAL", `${this.file} is damaged: delete it, and run lux9 vault add again`);
    }
  }
}
