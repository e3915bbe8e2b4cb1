import { type MaybePromise, type RequestContext, then } from "../../../9p/mod.ts";
import type { Result } from "../../cache/mod.ts";
import type { Module } from "../../library/mod.ts";
import { PathOutput } from "../pipeline_output.ts";
import type { Output } from "../output.ts";
import type { Listed, OpenTree } from "./tree.ts";

/** The size of a block of tar, up to an archive of 256 MiB. */
const BYTES_MAX = 1024 * 1024;

export interface Block {
  readonly listed: Listed;
  readonly key: string;
  readonly bytes: Uint8Array;
  /** Of the bytes. */
  readonly hash: string;
}

/**
 * The block of a stored archive that was read last. Programs read neighbouring members in a row, and this spares each
 * of them the evaluations of the listing and of the block. The garbage collector may take it at any time.
 */
export class LastBlock {
  #kept: WeakRef<Block & { readonly inputHash: string; readonly module: Module }> | undefined;

  constructor(readonly source: Output) {}

  async keep(listed: OpenTree, key: string, result: Result): Promise<void> {
    const { inputs: { list }, evaluations, module } = listed;
    if (!(this.source instanceof PathOutput) || evaluations.length > 1 || list.length > 1) return;
    if (result.size > BYTES_MAX || list[0].stamp === undefined || module.grants.length > 0) return;
    const { hash } = result.about;
    const before = this.#kept?.deref();
    // A recipe that takes all members comes here for each of them.
    const bytes = before?.hash === hash ? before.bytes : await result.whole();
    this.#kept = new WeakRef({ listed, key, hash, module, inputHash: list[0].hash, bytes });
  }

  /** Undefined if the archive or the module has changed. The archive is opened as the user who asks. */
  get(call: RequestContext): MaybePromise<Block | undefined> {
    const kept = this.#kept?.deref();
    if (!kept) return undefined;
    const { outputs, target, origin: path } = this.source as PathOutput;
    const { peers, compute: { library } } = outputs.options;
    const options = { node: target(), path, call, start: false, seeks: true, pins: { bytesLeft: 0 }, peers };
    return then(outputs.openStored(options), (input) => {
      input?.close();
      if (input?.hash !== kept.inputHash) return undefined;
      return then(library.get(kept.module.name), (module) => module === kept.module ? kept : undefined);
    });
  }
}
