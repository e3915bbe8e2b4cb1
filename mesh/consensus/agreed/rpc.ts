/** `/agreed/.rpc`: write a line of JSON, then read a line with the final answer. It has what 9P has no words for. */
import { Buffer } from "node:buffer";
import { z } from "zod";
import {
  Errno,
  errnoName,
  errnoOf,
  NineError,
  reasonOf,
  type RequestContext,
  type User,
} from "../../../9p/mod.ts";
import { isClaim } from "../ledger/mod.ts";
import type { Agreement } from "./agreement.ts";
import type { Handover, Waited } from "./handover.ts";
import { awaitLease, dropLease, leasesNamed, type LeaseStatus, leaseStatus, takeLease } from "./leases.ts";

const REQUEST_BYTES_MAX = 128 * 1024;

const text = z.string();
const number = z.number();
const count = z.int().min(0);
/** The bounds of the values are those of a change. */
const REQUEST = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("read"), path: text }),
  z.strictObject({
    kind: z.literal("write"),
    path: text,
    data: text,
    mode: number.default(0o644),
    ifVersion: number.optional(),
    ifHeld: z.object({ name: text, fence: number }).optional(),
  }),
  z.strictObject({
    kind: z.literal("take"),
    name: text,
    ttlMs: number,
    keepMs: number.default(0),
    isRetry: z.boolean().default(false),
  }),
  // If the answer to `take` has `hasHandover`, the holder sends these before and after its command.
  z.strictObject({ kind: z.literal("begin"), name: text, holder: text, skips: z.boolean().default(false) }),
  z.strictObject({ kind: z.literal("finish"), name: text, holder: text }),
  z.strictObject({ kind: z.literal("renew"), name: text, holder: text }),
  z.strictObject({ kind: z.literal("release"), name: text, holder: text, code: number.optional() }),
  z.strictObject({ kind: z.literal("show"), name: text }),
  z.strictObject({ kind: z.literal("list"), prefix: text.default("") }),
  // Removes the lease with this fence, on any holder. With `renewal`, only if it has not been renewed or ended since.
  z.strictObject({ kind: z.literal("drop"), name: text, fence: count, renewal: count.optional() }),
  // Waits up to 10 s until the lease is free. With `renewal`, also until it has been renewed.
  z.strictObject({ kind: z.literal("wait"), name: text, renewal: count.optional() }),
]);

export type Request = z.input<typeof REQUEST>;
type Parsed = z.output<typeof REQUEST>;
type Answer = Answers[keyof Answers];

/** A request's action or refusal, for the audit log. `reason` tells of a refusal, or that the outcome is not known. */
export interface Deed {
  readonly action: string;
  readonly path: string;
  readonly effect: "allow" | "deny";
  readonly reason?: string | undefined;
}

/** A request that fails is answered with `{error, reason}`. */
export interface Answers {
  read: { readonly data: string; readonly version: number; readonly height: number };
  write: { readonly height: number };
  /** `holder` is set if the request got the lease. */
  take: { readonly holder?: string; readonly lease?: LeaseStatus | undefined; readonly hasHandover?: true };
  begin: Waited;
  finish: Waited;
  renew: { readonly height: number };
  release: { readonly height: number };
  show: { readonly lease?: LeaseStatus | undefined };
  list: { readonly leases: readonly (LeaseStatus & { readonly name: string })[] };
  drop: { readonly isGone: boolean };
  /** `trouble` is set while an earlier request of this node is overdue. */
  wait: { readonly lease?: LeaseStatus | undefined; readonly trouble?: string | undefined };
}

/** One open of the file. The read does the work, so flushing it or hanging up withdraws the request. */
export class Rpc {
  #request = Buffer.alloc(0);
  #answer = Buffer.alloc(0);

  /** `admit` throws if a text may not be written at a path. */
  constructor(
    readonly agreement: Agreement,
    readonly onDeed: (deed: Deed, user: User) => void,
    readonly admit: (path: string, user: string, data: string, signal: AbortSignal) => Promise<void>,
    readonly handover: () => Promise<Handover>,
  ) {}

  write(data: Uint8Array): number {
    if (this.#request.length + data.length > REQUEST_BYTES_MAX) {
      throw new NineError("EMSGSIZE", `A request has at most ${REQUEST_BYTES_MAX} bytes`);
    }
    this.#request = Buffer.concat([this.#request, data]);
    return data.length;
  }

  async read(max: number, call: RequestContext): Promise<Uint8Array> {
    if (this.#request.length > 0) {
      const line = this.#request.toString();
      this.#request = Buffer.alloc(0);
      const answered = await this.#carryOut(line, call).catch((thrown) => {
        call.signal.throwIfAborted();
        return { error: errnoName(errnoOf(thrown)), reason: reasonOf(thrown) };
      });
      this.#answer = Buffer.from(`${JSON.stringify(answered)}\n`);
    }
    const part = this.#answer.subarray(0, max);
    this.#answer = this.#answer.subarray(max);
    return part;
  }

  async #carryOut(line: string, { signal, user }: RequestContext): Promise<Answer> {
    const request = parse(line);
    const report = (deed: Deed | undefined) => deed && this.onDeed(deed, user);
    const admitted = request.kind === "write"
      ? this.admit(request.path, user.name, request.data, signal)
      : Promise.resolve();
    const outcome = await admitted.then(() => answer(this, request, signal)).catch((thrown) => {
      report(
        deedOf(
          request,
          undefined,
          signal.aborted ? new NineError("EINTR", "The client did not wait for the outcome") : thrown,
        ),
      );
      throw thrown;
    });
    report(deedOf(request, outcome));
    return outcome;
  }
}

async function answer(
  { agreement, handover }: Rpc,
  request: Parsed,
  signal: AbortSignal,
): Promise<Answer> {
  switch (request.kind) {
    case "read": {
      const file = (await agreement.decide({ kind: "mark" }, signal)).ledger.get("files", request.path);
      if (!file && request.path !== "") throw new NineError("ENOENT", "No such file is final");
      if (file?.data === undefined) throw new NineError("EISDIR", "It is a directory: list it with lux9 ls");
      return { data: file.data, version: file.version, height: file.height };
    }
    case "write":
      return { height: (await agreement.decide({ ...request, time: Date.now() }, signal)).height };
    case "renew":
      return { height: (await agreement.decide(request, signal)).height };
    case "release":
      (await handover()).writeNote(request);
      return { height: (await agreement.decide(request, signal)).height };
    case "take": {
      const hasHandover = !isClaim(request.name) && (await handover()).isNeeded();
      return { ...await takeLease(agreement, request, signal), ...hasHandover && { hasHandover } };
    }
    case "begin":
      return await (await handover()).begin(request, request.skips);
    case "finish":
      return await (await handover()).finish(request);
    case "drop": {
      const { name, fence, renewal } = request;
      return { isGone: await dropLease(agreement, { name, fence, renewal }, signal) };
    }
    case "show":
      return { lease: leaseStatus((await agreement.decide({ kind: "mark" }, signal)).ledger, request.name) };
    case "list":
      return {
        leases: leasesNamed((await agreement.decide({ kind: "mark" }, signal)).ledger, request.prefix),
      };
    case "wait":
      return await awaitLease(agreement, request, signal);
  }
}

/** `outcome` is undefined where the request failed with `thrown`. Looking, renewing and finding a lease taken leave no record. */
function deedOf(request: Parsed, outcome: Answer | undefined, thrown?: unknown): Deed | undefined {
  const errno = outcome ? undefined : errnoOf(thrown);
  const effect = errno === Errno.EACCES ? "deny" : "allow";
  const reason = outcome ? undefined : reasonOf(thrown);
  if (request.kind === "read") return outcome && { action: "read", path: `/agreed/${request.path}`, effect };
  if (request.kind === "write") {
    // A write that was not answered may still become final.
    const mayStand = outcome || errno === Errno.ETIMEDOUT || errno === Errno.EINTR;
    if (!mayStand && effect === "allow") return undefined;
    return {
      action: request.ifVersion === 0 ? "create" : "write",
      path: `/agreed/${request.path}`,
      effect,
      reason,
    };
  }
  if (request.kind !== "take" && request.kind !== "release" && request.kind !== "drop") return undefined;
  const isDone = outcome &&
    ("holder" in outcome || "height" in outcome || "isGone" in outcome && outcome.isGone);
  if (!isDone && effect === "allow") return undefined;
  return { action: `${request.kind} ${request.name}`, path: "/agreed/.rpc", effect, reason };
}

function parse(line: string): Parsed {
  try {
    return REQUEST.parse(JSON.parse(line));
  } catch (thrown) {
    const reason = thrown instanceof z.ZodError ? z.prettifyError(thrown) : reasonOf(thrown);
    throw new NineError("EINVAL", `That is no request: ${reason}`);
  }
}
