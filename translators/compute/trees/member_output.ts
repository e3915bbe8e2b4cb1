import { type MaybePromise, NineError, reasonOf, type RequestContext, then } from "../../../9p/mod.ts";
import { type Member, readEnvironment } from "../../listing/mod.ts";
import type { Asking } from "../asking.ts";
import type { Evaluation } from "../evaluation.ts";
import { type Input, Inputs, resultInput } from "../inputs/input.ts";
import {
  type ComputedStat,
  type Explanation,
  type Making,
  type Members,
  type Opened,
  Output,
  type Request,
} from "../output.ts";
import { PipedOutput } from "../pipeline_output.ts";
import { ModuleFailure } from "../runs/module_failure.ts";
import type { Sources } from "../sources.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";
import type { Block } from "./last_block.ts";
import { openedInput, rangeInput } from "./range_input.ts";
import { covers, type Listed, type OpenTree, type OutputTree } from "./tree.ts";
import { withZipCrc } from "./zip_crc.ts";

/** A file, link or directory of a tree. It is known by its names, and so outlives changes of the tree's input. */
export class MemberOutput extends Output {
  constructor(
    readonly tree: OutputTree,
    readonly names: readonly string[],
    override readonly type: Member["type"],
    /** Whether it gets a run of its own, although it lies in a block. */
    readonly isAlone = false,
  ) {
    super(tree.source.outputs);
  }

  get path(): string {
    return [this.tree.source.path, ...this.names].join("/");
  }

  override get origin(): string {
    return this.tree.source.origin;
  }

  /** The top directory shows without a listing, so that a bad archive does not fail `ls -l` of its folder. */
  override look(call: RequestContext): MaybePromise<ComputedStat> {
    if (this.names.length === 0) return { size: 0, version: 0, mtimeSec: undefined };
    return then(this.tree.listed(this.names, call), (listed) => {
      const member = this.#memberOf(listed);
      return lookOf(member, listed) ?? then(super.look(call), (stat) => withListed(stat, member, listed));
    });
  }

  walk(name: string, call: RequestContext): MaybePromise<Output> {
    const names = [...this.names, name];
    return then(this.tree.listed(names, call), ({ listing, top, rest }) => {
      const number = listing.find(names.slice(top.length));
      if (number === undefined) {
        throw new NineError("ENOENT", `${this.path} has no member ${JSON.stringify(name)}`);
      }
      const member = new MemberOutput(this.tree, names, listing.member(number).type);
      const isPiped = member.type === "file" && rest.length > 0;
      return isPiped ? new PipedOutput(this.outputs, rest, member).resolve(call) : member;
    });
  }

  /** They stay as they are now, whatever becomes of the input. */
  members(call: RequestContext): Promise<Members> {
    // Any name in it leads to the listing that has them all.
    return this.tree.use([...this.names, ""], call, (listed) => {
      const { listing, rest, isRestTree } = listed;
      const directory = this.#numberIn(listed);
      return (cookie, max) => {
        const entries: ReturnType<Members> = [];
        for (let at = listing.next(directory, cookie); at !== 0; at = listing.next(directory, at)) {
          const member = listing.member(at);
          const isPiped = member.type === "file" && rest.length > 0;
          const type = isPiped && isRestTree ? "directory" : member.type;
          const entry = {
            name: listing.name(at),
            type,
            cookie: at,
            look: isPiped ? undefined : lookOf(member, listed),
          };
          if (entries.push(entry) >= max) break;
        }
        return entries;
      };
    });
  }

  /** Its line of the listing. */
  member(call: RequestContext): MaybePromise<Member> {
    return then(this.tree.listed(this.names, call), (listed) => this.#memberOf(listed));
  }

  readlink(call: RequestContext): MaybePromise<string> {
    return then(this.tree.listed(this.names, call), (listed) => this.#memberOf(listed).target ?? "");
  }

  override open(call: RequestContext): MaybePromise<Opened> {
    return then(this.tree.lastBlock.get(call), (block) =>
      (block && this.#openIn(block)) ??
        this.#open(call).catch(async (thrown) => await (await this.#alone(thrown, call)).open(call)));
  }

  #openIn({ listed, key, bytes }: Block): Opened | undefined {
    if (!covers(listed, this.names)) return undefined;
    const member = this.#memberOf(listed);
    if (member.block !== key || member.at! + member.size! > bytes.length) return undefined;
    const stat = lookOf(member, listed)!;
    const own = bytes.slice(member.at, member.at! + member.size!);
    return { look: () => stat, read: (offset, into) => readBytes(own, offset, into), close() {} };
  }

  /** One bad member fails its whole block. Members that have a key are then read one by one. */
  async #alone(thrown: unknown, call: RequestContext): Promise<MemberOutput> {
    if (!(thrown instanceof ModuleFailure) || !isSeparable(await this.member(call))) throw thrown;
    return new MemberOutput(this.tree, this.names, this.type, true);
  }

  #open(call: RequestContext): Promise<Opened> {
    return this.tree.use(this.names, call, async (open, asking) => {
      const member = this.#memberOf(open);
      const stat = lookOf(member, open);
      if (member.at !== undefined) return openedInput((await this.#range(open, asking, call, true))!, stat!);
      const evaluation = (await this.evaluateFor(asking, call, true))!;
      const opened = await this.opened(evaluation, call);
      return {
        look: () => stat ?? withListed(opened.look(), member, open),
        read(offset, into, call) {
          const { byteLength } = into;
          if (!stat || evaluation.isEnded || offset + byteLength < stat.size) {
            return opened.read(offset, into, call);
          }
          // A reader that knows the size stops there, so the last bytes wait for the module's verdict, such as a CRC.
          return evaluation.result(call.signal).then((result) => {
            const bytes = new Uint8Array(byteLength);
            return bytes.subarray(0, result.read(offset, bytes));
          });
        },
        close: opened.close,
      };
    });
  }

  override async addTo(request: Request, path: string): Promise<boolean> {
    const { inputs, asking, call, start } = request;
    const open = await this.tree.open(this.names, asking, call, start);
    if (!open) return false;
    if (this.#memberOf(open).at === undefined) return await super.addTo(request, path);
    try {
      const input = await this.#range(open, asking, call, start);
      if (input) inputs.list.push(input);
      return input !== undefined;
    } catch (thrown) {
      return await (await this.#alone(thrown, call)).addTo(request, path);
    }
  }

  sources(call: RequestContext): Promise<Sources> {
    return this.tree.source.sources(call);
  }

  /** The top directory has the notes of the listing. */
  override async notes(call: RequestContext): Promise<readonly string[]> {
    if (this.names.length > 0) return this.type === "file" ? await super.notes(call) : [];
    return await this.tree.use(this.names, call, ({ evaluations, listing, stage }) => [
      ...evaluations.flatMap(({ notes }) => notes),
      ...listing.notes.map((note) => `${stage.name}: ${note}`),
    ]);
  }

  override async explain(call: RequestContext, making?: Making): Promise<Explanation> {
    const { path } = this;
    let open: OpenTree;
    try {
      open = await this.tree.use(this.names, call, (open, asking) => {
        making?.askings.push(asking);
        return open;
      });
    } catch (thrown) {
      if (call.signal.aborted) throw thrown;
      return { path, inputs: [], stages: [], failure: reasonOf(thrown) };
    }
    const member = this.#memberOf(open);
    const { type, at, size } = member;
    // Reads use the block, so that is the result to make.
    const block = making && member.block !== undefined ? await super.explain(call, making) : undefined;
    if (block && (block.failure === undefined || !isSeparable(member))) {
      return { ...block, size, hash: undefined };
    }
    if (isSeparable(member)) {
      return await new MemberOutput(this.tree, this.names, type, true).explain(call, making);
    }
    const own = type === "file" && at === undefined
      ? await super.explain(call, making)
      : { path, size, stages: [] };
    const stages = open.evaluations.flatMap(({ stages }) => stages);
    // The member's run is shown in place of the listing's.
    stages.splice(stages.length - own.stages.length, own.stages.length, ...own.stages);
    return { ...own, inputs: open.evaluations[0].inputs, stages };
  }

  /** The run for the member or, if it lies in a block, for that block. */
  protected async begin({ asking, call, start }: Request): Promise<Evaluation | undefined> {
    const open = await this.tree.open(this.names, asking, call, start);
    if (!open) return undefined;
    const member = this.#memberOf(open);
    if (member.type !== "file") throw new NineError("EISDIR", `${this.path} is a ${member.type}, not a file`);
    if (member.at !== undefined && member.block === undefined) return undefined;
    const tree = {
      env: readEnvironment(member),
      listedBytes: member.at === undefined ? member.size : undefined,
    };
    return await this.outputs.options.compute.evaluate(
      this.path,
      [{ ...open.stage, tree }],
      open.inputs,
      call,
      start,
    );
  }

  async #range(
    open: OpenTree,
    asking: Asking,
    call: RequestContext,
    start: boolean,
  ): Promise<Input | undefined> {
    const member = this.#memberOf(open);
    const about = { path: this.path, version: open.version, mtimeSec: open.mtimeSec, readers: open.readers };
    if (member.block === undefined) {
      const input = await rangeInput(open.inputs, member, about);
      return open.stage.name === "zip" ? withZipCrc(input, member.key) : input;
    }
    const evaluation = await this.evaluateFor(asking, call, start);
    if (!evaluation) return undefined;
    const block = new Inputs();
    try {
      const result = await evaluation.result(call.signal);
      block.list.push(resultInput(result, this.path, { mtimeSec: 0 }));
      await this.tree.lastBlock.keep(open, member.block, result);
      return await rangeInput(block, member, about);
    } finally {
      evaluation.release();
      block.release();
    }
  }

  #numberIn({ listing, top }: Listed): number {
    const number = listing.find(this.names.slice(top.length));
    if (number === undefined) {
      throw new NineError("ENOENT", `${this.path} is gone: its tree's input has changed`);
    }
    return number;
  }

  #memberOf(listed: Listed): Member {
    const member = listed.listing.member(this.#numberIn(listed));
    if (member.type !== this.type) {
      throw new NineError("ENOENT", `${this.path} is a ${member.type} now: its tree's input has changed`);
    }
    return this.isAlone ? { ...member, path: member.path, key: member.key } : member;
  }
}

function isSeparable({ block, key }: Member): boolean {
  return block !== undefined && key !== "";
}

/** Undefined for a file whose size is not listed. */
function lookOf(member: Member, listed: Listed): ComputedStat | undefined {
  const { type, target } = member;
  const size = type === "file" ? member.size : new TextEncoder().encode(target).byteLength;
  return size === undefined ? undefined : withListed({ size, version: listed.version }, member, listed);
}

function withListed(
  { size, version }: Omit<ComputedStat, "mtimeSec">,
  member: Member,
  listed: Listed,
): ComputedStat {
  const { mtimeSec, executable } = member;
  const { readers } = listed;
  if (mtimeSec !== undefined) return { size, version, mtimeSec, executable, readers };
  return { size, version, mtimeSec: listed.mtimeSec, changedMs: listed.changedMs, executable, readers };
}
