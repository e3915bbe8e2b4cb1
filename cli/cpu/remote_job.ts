import { O, type RemoteFile, type Tree } from "../../9p/client_only.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { Ending, JobBind, JobRequest } from "../../services/cpu/server/mod.ts";
import { Exit } from "../base/exit.ts";
import { visible } from "../base/output.ts";
import type { OfferedFolder } from "./offered.ts";
import type { OfferLine } from "../../services/cpu/mod.ts";

/** A node to run on, and how the job gets the data of `--near` there. */
export interface Target {
  readonly node: string;
  readonly data?: JobBind;
  /** For this node itself: the data's path in its tree. */
  readonly ownPath?: string;
}

const OFFERS_CTL = "/cpu.ctl";
const ANSWER_BYTES_MAX = 16 * 1024;

const loadExplain = (): Promise<typeof import("./explain.ts")> => import(import.meta.resolve("./explain.ts"));

/** A job in another node's `/cpu`. It is hung up when this process ends, unless it was detached. */
export class RemoteJob {
  /** The node may have got `start` and not refused it. */
  mayHaveStarted = false;
  readonly #tree: Tree;
  readonly #ctl: RemoteFile;
  #offers: RemoteFile | undefined;

  static async create(tree: Tree, node: string): Promise<RemoteJob> {
    return await inCpuOf(tree, node, async (cpu) => {
      const ctl = await tree.open(`${cpu}/clone`, O.RDWR);
      const id = jobNumberOf(new TextDecoder().decode(await ctl.readBytes(0, 32)));
      return new RemoteJob(tree, ctl, node, id, `${cpu}/${id}`);
    });
  }

  static async existing(tree: Tree, node: string, id: number): Promise<RemoteJob> {
    const cpu = await inCpuOf(tree, node, (cpu) => tree.stat(`${cpu}/status`).then(() => cpu));
    const ctl = await tree.open(`${cpu}/${id}/ctl`, O.RDWR).catch((thrown) => {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      throw new NineError("ENOENT", `You have no job ${id} on ${node}: see lux9 cpu ${node} --jobs`);
    });
    return new RemoteJob(tree, ctl, node, id, `${cpu}/${id}`);
  }

  private constructor(
    tree: Tree,
    ctl: RemoteFile,
    readonly node: string,
    readonly id: number,
    readonly path: string,
  ) {
    this.#tree = tree;
    this.#ctl = ctl;
  }

  /** Has this node serve the folders to the job's node. */
  async offer(folders: readonly OfferedFolder[]): Promise<JobBind[]> {
    const binds: JobBind[] = [];
    for (const { target, ...folder } of folders) {
      const ticket = crypto.randomUUID().replaceAll("-", "");
      this.#offers ??= await openOffers(this.#tree);
      await writeOffers(this.#tree, this.#offers, {
        offer: { node: this.node, job: this.id, ticket, ...folder },
      });
      binds.push({ ticket, target, readOnly: !folder.write });
    }
    return binds;
  }

  async start(request: JobRequest): Promise<void> {
    await this.order(`umask ${Deno.umask().toString(8)}`);
    this.mayHaveStarted = true;
    try {
      await this.order(`start ${JSON.stringify(request)}`);
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.E2BIG) {
        throw new NineError(
          "E2BIG",
          "The command and its variables have more than 120 KB: run xargs in the job, and send it the arguments as input",
        );
      }
      const { hasRun, reason } = await this.status().catch(() => ({} as Partial<Ending>));
      this.mayHaveStarted = hasRun !== false;
      throw new NineError(
        errnoOf(thrown),
        `${this.node}: ${reason ? visible(`${reason}`) : reasonOf(thrown)}`,
      );
    }
  }

  order(line: string): Promise<void> {
    return writeAll(this.#ctl, new TextEncoder().encode(`${line}\n`));
  }

  open(name: string, flags: number): Promise<RemoteFile> {
    return this.#tree.open(`${this.path}/${name}`, flags);
  }

  async status(): Promise<Record<string, unknown> & Partial<Ending>> {
    return JSON.parse(await this.#tree.readText(`${this.path}/status.json`, ANSWER_BYTES_MAX));
  }

  /** The job and its folders outlive this process from now on. */
  async detach(): Promise<void> {
    if (this.#offers) await writeOffers(this.#tree, this.#offers, { keep: true });
    await this.order("detach");
  }

  close(): void {
    this.#ctl.letGo();
    this.#offers?.letGo();
  }
}

/** Withdraws the folders of a detached job, which needs no connection to its node. */
export async function withdrawOffers(tree: Tree, node: string, job: number): Promise<void> {
  await using ctl = await openOffers(tree);
  await writeOffers(tree, ctl, { withdraw: { node, job } });
}

/** Calls `act` with the path of a node's `/cpu`, and explains its failure. */
export async function inCpuOf<T>(tree: Tree, node: string, act: (cpu: string) => Promise<T>): Promise<T> {
  try {
    return await act(`/n/${node}/cpu`);
  } catch (thrown) {
    const { isSelf, explained } = await (await loadExplain()).explainRefusal(tree, node, thrown);
    if (!isSelf) throw explained;
    return await act("/cpu").catch((own) => Promise.reject(errnoOf(own) === Errno.ENOENT ? explained : own));
  }
}

export function jobNumberOf(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new Exit("usage", `${visible(text)} is no job's number: lux9 cpu NODE --jobs lists them`);
}

export async function writeAll(file: RemoteFile, bytes: Uint8Array): Promise<void> {
  for (let done = 0; done < bytes.length;) done += await file.write(0, bytes.subarray(done));
}

function openOffers(tree: Tree): Promise<RemoteFile> {
  return tree.open(OFFERS_CTL, O.RDWR).catch((thrown) => {
    throw new NineError(
      errnoOf(thrown),
      "Only the owner of a node of this release can offer folders: use --no-cwd",
    );
  });
}

async function writeOffers(tree: Tree, ctl: RemoteFile, line: OfferLine): Promise<void> {
  await writeAll(ctl, new TextEncoder().encode(`${JSON.stringify(line)}\n`)).catch(async (thrown) => {
    throw await (await loadExplain()).withLoggedReason(tree, OFFERS_CTL, thrown);
  });
}
