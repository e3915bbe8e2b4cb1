import { z } from "zod";
import { type Duplex, Errno, NineError, reasonOf } from "../../9p/mod.ts";
import type { Key } from "../../mesh/membership/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { RightsReserve } from "../../lib/rights_reserve.ts";
import { joinPath, removeQuietly } from "../../os/mod.ts";
import { type FilesAnswer, JsonLines, type Refusal } from "./server/mod.ts";
import { type CpuHost, type Served, servedFromTree } from "./cpu_host.ts";
import { jobEnd } from "./job_end.ts";
import { offeredFolder } from "./offered_folder.ts";
import { procJobs } from "../../node/proc/proc_details.ts";

const OFFERS_MAX = 1024;
/** Connections to one offer. A job has one, and old ones linger after a break. */
const STREAMS_MAX = 4;

/** One folder for one job. */
export const OFFER = z.strictObject({
  /** The node that runs the job, and the job's number there. */
  node: z.string().max(100),
  job: z.int().min(1),
  /** The secret by which the job names the folder. */
  ticket: z.string().regex(/^[0-9a-f]{32}$/),
  path: z.string().max(4095).refine((path) => path.startsWith("/") && joinPath(path) === path),
  write: z.boolean(),
  /** For a folder of the machine. Without it, `path` is one of the tree. */
  inode: z.number().optional(),
});
export type Offer = z.infer<typeof OFFER>;

const KEPT = z.array(OFFER.extend({ key: z.string() }));

interface Open {
  readonly offer: Offer;
  readonly key: Key;
  readonly served: Served;
  readonly streams: Duplex[];
  readonly ending: AbortController;
  /** It lasts until its job ends, also through a restart of this node. */
  isKept: boolean;
}

/** The folders that this node serves to its jobs on other nodes. */
export class Offers {
  readonly #host: CpuHost;
  readonly #open = new Map<string, Open>();
  readonly #saving = new Serial();

  constructor(host: CpuHost) {
    this.#host = host;
  }

  get all(): Offer[] {
    return this.#open.values().map(({ offer }) => offer).toArray();
  }

  /** Offers the folders of detached jobs again. One that is gone or replaced stays withdrawn. */
  async restore(): Promise<void> {
    await this.#host.node.services.started;
    const text = await Deno.readTextFile(this.#host.offersFile).catch(() => undefined);
    if (text === undefined) return;
    const kept = await Promise.try(() => KEPT.parse(JSON.parse(text))).catch(() => []);
    for (const { key, ...offer } of kept) {
      await this.add(offer, key).then(
        () => this.#watch(this.#open.get(offer.ticket)!),
        (thrown) => this.#record(`offer to node:${offer.node}`, offer, reasonOf(thrown)),
      );
    }
    await this.#save();
  }

  async add(offer: Offer, key = this.#keyOf(offer.node)): Promise<void> {
    const { node, ticket, path, write, inode } = offer;
    const isOwnJob = key === this.#host.mesh()?.kept.key;
    if (write && this.#isReader(key)) {
      throw new NineError(
        "EACCES",
        `${node} is a reader, so its jobs cannot change ${path}: pass --read-only, and end other offered paths with :ro`,
      );
    }
    // An offer gives another node no right to run translators here. The job has that right where its node has it anyway.
    const exports = () => [
      { path, write, compute: isOwnJob },
      ...this.#host.exportsTo(node).filter(({ compute }) => compute).map((one) => ({ ...one, write: false })),
    ];
    const served = inode === undefined
      ? await servedFromTree(this.#host, node, path, exports)
      : await offeredFolder(this.#host, { path, write, inode });
    if (this.#open.size >= OFFERS_MAX || this.#open.has(ticket)) {
      served.close?.();
      throw new NineError("EAGAIN", `The ticket is in use, or ${OFFERS_MAX} folders are offered already`);
    }
    this.#open.set(ticket, { offer, key, served, streams: [], ending: new AbortController(), isKept: false });
    procJobs.set(rowName(offer), { state: "remote", pid: null });
    this.#record(`offer${write ? "" : " read-only"} to node:${node} for job ${offer.job}`, offer);
  }

  /** Makes these offers last as long as their job. */
  async keep(tickets: readonly string[]): Promise<void> {
    for (const open of tickets.flatMap((ticket) => this.#open.get(ticket) ?? [])) this.#watch(open);
    await this.#save();
  }

  /** Withdraws these offers, except for those that are kept. */
  release(tickets: readonly string[]): void {
    for (const ticket of tickets) if (this.#open.get(ticket)?.isKept === false) this.#withdraw(ticket);
  }

  async withdrawJob(node: string, job: number): Promise<void> {
    for (const offer of this.all) if (offer.node === node && offer.job === job) this.#withdraw(offer.ticket);
    await this.#save();
  }

  /** Withdraws the writable offers to nodes that have become readers. */
  async review(): Promise<void> {
    const ended = [...this.#open.values()].filter(({ offer, key }) => offer.write && this.#isReader(key));
    for (const { offer } of ended) this.#withdraw(offer.ticket);
    if (ended.length > 0) await this.#save();
  }

  /** Serves a folder on a stream whose other end has proven to have that key. Never throws. */
  async serve(ticket: string, key: Key | undefined, duplex: Duplex): Promise<void> {
    const lines = new JsonLines<never, FilesAnswer | Refusal>(duplex);
    const open = this.#open.get(ticket);
    try {
      if (open === undefined || open.key !== key) {
        await lines.send({ errno: Errno.EACCES, reason: "The caller offers no such folder", isFinal: true });
        return duplex.close();
      }
      open.streams.push(duplex);
      if (open.streams.length > STREAMS_MAX) open.streams.shift()!.close();
      await lines.send({ root: open.served.root, hidesOutputs: open.served.hidesOutputs });
      open.served.serve(duplex);
    } catch {
      duplex.close();
    }
  }

  /** Kept offers stay on the disk for the next start. */
  async stop(): Promise<void> {
    await this.#saving.run(() => {});
    for (const ticket of this.#open.keys()) this.#withdraw(ticket);
  }

  #isReader(key: Key): boolean {
    const kept = this.#host.mesh()?.kept;
    return key !== kept?.key && kept?.membership.members.get(key)?.role === "reader";
  }

  #keyOf(node: string): Key {
    const mesh = this.#host.mesh();
    if (mesh === undefined) throw new NineError("ENOENT", "This node is in no mesh");
    return mesh.kept.named(node).key;
  }

  #watch(open: Open): void {
    if (open.isKept) return;
    open.isKept = true;
    const { signal } = open.ending;
    jobEnd(this.#host, open.key, open.offer.job, signal).then(() => {
      if (signal.aborted) return;
      this.#withdraw(open.offer.ticket);
      return this.#save();
    }).catch((thrown) => this.#record("forget offer", open.offer, reasonOf(thrown)));
  }

  #withdraw(ticket: string): void {
    const { offer, served, streams, ending } = this.#open.get(ticket)!;
    this.#open.delete(ticket);
    ending.abort();
    for (const stream of streams) stream.close();
    served.close?.();
    if (!this.all.some((other) => rowName(other) === rowName(offer))) procJobs.delete(rowName(offer));
    this.#record(`withdraw from node:${offer.node}`, offer);
  }

  #save(): Promise<void> {
    return this.#saving.run(async () => {
      const file = this.#host.offersFile;
      const kept = this.#open.values().filter(({ isKept }) => isKept).toArray();
      if (kept.length === 0) return removeQuietly(file);
      await new RightsReserve(this.#host.node.home).replace(
        file,
        JSON.stringify(kept.map(({ offer, key }) => ({ ...offer, key }))),
      );
    });
  }

  #record(action: string, { path }: Offer, failure?: string): void {
    const { audit, users: { owner } } = this.#host.node;
    audit.record({
      user: owner.name,
      action,
      path,
      effect: failure ? "deny" : "allow",
      rule: failure ?? "owner",
    });
  }
}

function rowName({ node, job }: Offer): string {
  return `cpu:${node}:${job}`;
}
