import { type Duplex, type FileServer, namesOf } from "lux9";
import { IO_BYTES_MAX } from "../../../faces/fuse/mod.ts";
import type { Bind } from "../../../faces/sandbox/mod.ts";
import { remote } from "../../../servers/remote/mod.ts";
import type { FilesAnswer, JobBind } from "./messages.ts";
import { type NodeLink, Refused } from "./node_link.ts";

/** The room that 9P reserves for the header of a read or write, bytes. */
const IOHDRSZ = 24;
/** A detached job waits this long for a caller that is away, as a closed laptop is. Other jobs end with the connection. */
const WAIT_MS = 7 * 24 * 3600_000;

export interface JobFiles extends AsyncDisposable {
  readonly bind: Bind;
  readonly hidesOutputs: boolean;
}

/** Connects to one of a job's folders, and reconnects for as long as it is offered. Throws if the first attempt fails. */
export async function jobFiles(
  { target, readOnly, ...source }: JobBind,
  user: string,
  node: NodeLink,
  signal: AbortSignal,
): Promise<JobFiles> {
  const ask = (signal: AbortSignal) => node.ask<FilesAnswer>({ kind: "files", user, source }, signal);
  const { duplex, answer } = await ask(signal);
  let first: Duplex | undefined = duplex;

  async function connect(signal: AbortSignal): Promise<Duplex> {
    const ready = first;
    first = undefined;
    try {
      return ready ?? (await ask(signal)).duplex;
    } catch (thrown) {
      // The job's calls fail from now on, instead of waiting.
      if (thrown instanceof Refused) void tree.close();
      throw thrown;
    }
  }

  // The node judges whether the caller is there. Ending a silent connection here would lose the answer to an append.
  const tree = remote(connect, {
    name: target,
    msize: IO_BYTES_MAX + IOHDRSZ,
    waitMs: WAIT_MS,
    silentMs: WAIT_MS,
    pacesBulk: true,
  });
  const server = tree.server as FileServer<object>;
  return {
    hidesOutputs: answer.hidesOutputs === true,
    bind: {
      target,
      readOnly,
      source: { server, root: namesOf(answer.root), isNode: true, mayLag: true, poller: node.poller },
    },
    [Symbol.asyncDispose]() {
      first?.close();
      return tree.close();
    },
  };
}
