/** The process's part in a swap. It is loaded by the order `prepare`, before clients have to wait. */
import { Buffer } from "node:buffer";
import { deserialize, serialize } from "node:v8";
import { NineError } from "../../os/mod.ts";
import {
  type ControlChannel,
  DATA_BYTES_MAX,
  type Order,
  type Report,
  SAVED_BYTES_MAX,
} from "../control/mod.ts";
import { OpenFile, restoreUnsavedFiles, type UnsavedFiles, unsavedFilesOf } from "../files/mod.ts";
import type { SwappableServer } from "../mod.ts";
import { describeFault, logFault } from "./fault.ts";
import type { Loaded } from "./load_server.ts";
import type { Served } from "./serve.ts";
import { warmUp } from "./warm_up.ts";
import { within } from "../../lib/async/pause.ts";
import { keepLateRead } from "../../9p/outcomes/mod.ts";

interface Saved {
  readonly state: unknown;
  /** The results of `saveHandle`, by fid. */
  readonly handles: Map<number, unknown>;
  readonly files?: UnsavedFiles;
  /** The outcomes of reads that ended after the node had taken them back, by fid. One without bytes has failed. */
  readonly reads: Map<number, { readonly offset: number; readonly bytes?: Uint8Array }>;
}

/** A stream that gives nothing for so long has no backlog. */
const QUIET_MS = 10;
/** The time for a new stream to reach its first wait. */
const SUBSCRIBE_MS = 2;
const READ_AHEAD_MS = 1000;
/** A read that takes longer counts as waiting for an event, and is sent to the next version, unless its file is marked as finite. */
const LATE_READ_MS = 3500;

const pieces: Uint8Array[] = [];
let handles: Saved["handles"] = new Map();
let reads: Saved["reads"] = new Map();

/** Runs the code that clients will wait for. `unstarted` is the module of a process that does not serve yet. */
export async function prepare(unstarted: Loaded | undefined): Promise<void> {
  deserialize(serialize({ state: [], handles }));
  if (unstarted) await warmUp(unstarted);
}

/** Sends the state of the module and of its open files. A fault here fails the swap, and the server goes on. */
export async function save(served: Served, channel: ControlChannel<Order, Report>): Promise<void> {
  let saved: Saved;
  let bytes: Uint8Array;
  try {
    const reads = await finishReads(served);
    await readStreamsAhead(served, QUIET_MS);
    saved = {
      state: await served.module.save?.(),
      handles: savedHandles(served),
      reads,
      files: unsavedFilesOf(served.engine.server),
    };
    bytes = saved.state === undefined && !hasHandles(saved) && !saved.files
      ? new Uint8Array()
      : serialize(saved);
    if (bytes.byteLength > SAVED_BYTES_MAX) {
      throw new NineError(
        "EFBIG",
        `The state has ${bytes.byteLength} bytes, the limit is ${SAVED_BYTES_MAX}: keep it in the state folder`,
      );
    }
  } catch (thrown) {
    logFault(thrown, "save: ");
    return await channel.send({ kind: "unsaved", reason: describeFault(thrown) });
  }
  const facts = { hasHandles: hasHandles(saved), hasStop: served.module.stop !== undefined };
  for (let at = 0; at === 0 || at < bytes.byteLength; at += DATA_BYTES_MAX) {
    const isLast = at + DATA_BYTES_MAX >= bytes.byteLength;
    const piece = bytes.subarray(at, at + DATA_BYTES_MAX);
    await channel.send({ kind: "saved", isLast, ...facts }, piece);
  }
}

function hasHandles({ handles, reads }: Saved): boolean {
  return handles.size + reads.size > 0;
}

/** Waits for reads that the server has not cancelled, so that the next version does not repeat their effects. */
async function finishReads({ session }: Served): Promise<Saved["reads"]> {
  const ended: Saved["reads"] = new Map();
  const ending = [...session.fids].flatMap(([number, { lateRead }]) =>
    lateRead?.data.then(
      (bytes) => bytes && ended.set(number, { offset: lateRead.offset, bytes }),
      () => ended.set(number, { offset: lateRead.offset }),
    ) ?? []
  );
  if (ending.length > 0) await within(LATE_READ_MS, Promise.all(ending));
  for (const [number, { lateRead, handle }] of session.fids) {
    if (!lateRead || ended.has(number) || !(handle instanceof OpenFile) || handle.file.stream) continue;
    if (handle.file.isFinite) ended.set(number, { offset: lateRead.offset });
    else {
      console.error(
        `The read of ${handle.path} is still running, so the next version repeats it. To make it fail instead, set isFinite: true`,
      );
    }
  }
  return ended;
}

async function readStreamsAhead({ session }: Served, quietMs: number): Promise<void> {
  const endMs = performance.now() + READ_AHEAD_MS;
  await Promise.all(
    [...session.fids].map(([, { handle }]) =>
      handle instanceof OpenFile && handle.stream?.readAhead(quietMs, endMs)
    ),
  );
}

function savedHandles({ engine: { server }, session }: Served): Saved["handles"] {
  const all = new Map<number, unknown>();
  for (const [number, { isOpen, node, handle }] of session.fids) {
    const saved = isOpen ? (server as SwappableServer).saveHandle?.(node, handle) : undefined;
    if (saved !== undefined) all.set(number, saved);
  }
  return all;
}

/** Takes a piece of the previous version's state. */
export function receive(piece: Uint8Array): void {
  pieces.push(piece);
}

/** Gives the module the state that has arrived. */
export async function restore({ module, engine }: Served, mayDrop = false): Promise<void> {
  const saved: Saved = deserialize(Buffer.concat(pieces.splice(0)));
  handles = saved.handles;
  restoreUnsavedFiles(engine.server, saved.files);
  reads = saved.reads;
  if (saved.state === undefined) return;
  if (module.restore) {
    await module.restore(saved.state as never);
    return;
  }
  if (!mayDrop) {
    throw new NineError(
      "EINVAL",
      "The old version has saved a state, and this one exports no `restore`: export one, or drop the state with lux9 server stop first",
    );
  }
  console.error("The state that the previous version saved is dropped: this version exports no `restore`");
}

/** Gives reopened files their state. `pairs` has each file's fid on the old connection and on this one: `(old[4] new[4])*`. */
export async function adopt(served: Served, pairs: Uint8Array): Promise<void> {
  const { engine: { server }, session } = served;
  const view = new DataView(pairs.buffer, pairs.byteOffset, pairs.byteLength);
  for (let at = 0; at < pairs.byteLength; at += 8) {
    const saved = handles.get(view.getUint32(at, true));
    const read = reads.get(view.getUint32(at, true));
    const fid = session.fids.get(view.getUint32(at + 4, true))!;
    const { node, handle } = fid;
    if (read) {
      const data = read.bytes
        ? Promise.resolve(read.bytes)
        : Promise.reject(new NineError("EIO", "The read failed while the server was being swapped"));
      keepLateRead(fid, { offset: read.offset, data });
    }
    if (saved !== undefined) await (server as SwappableServer).restoreHandle?.(node, handle, saved);
  }
  handles = new Map();
  reads = new Map();
  // Streams must listen before the held writes arrive.
  await readStreamsAhead(served, SUBSCRIBE_MS);
}
