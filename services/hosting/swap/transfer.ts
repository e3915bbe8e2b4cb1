/** The node's side of the orders that move a server's state to its next instance. A program has none of them. */
import { type Client, NineError } from "../../../9p/mod.ts";
import { DATA_BYTES_MAX, SAVED_BYTES_MAX } from "../../../sdk/control/mod.ts";
import type { FidPair } from "../../../servers/remote/handover/mod.ts";
import type { ServerInstance } from "../instance.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { STEP_MS } from "../../../lib/supervisor/swap_step.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";

/** A server's state. The node does not look into it. */
export interface Saved {
  readonly pieces: readonly Uint8Array[];
  readonly hasHandles: boolean;
  /** It may write something down when it is stopped, which the next version must find. */
  readonly hasStop: boolean;
}

const prepared = new WeakMap<ServerInstance, Promise<unknown>>();
const saves = new WeakMap<ServerInstance, Serial>();

/** Resolves when the instance has loaded its module, and the code for the orders below. */
export async function prepare(instance: ServerInstance): Promise<void> {
  await instance.loaded;
  if (isProgram(instance)) return;
  if (!prepared.has(instance)) {
    prepared.set(instance, instance.ask({ kind: "prepare" }, ({ message }) => message.kind === "prepared"));
  }
  await prepared.get(instance);
}

/** Saves take turns: a swap must not take the answer that was meant for an idle stop. */
export function save(instance: ServerInstance, signal?: AbortSignal): Promise<Saved> {
  return saves.getOrInsertComputed(instance, () => new Serial()).run(() =>
    orAborted(askToSave(instance, signal), signal)
  );
}

async function askToSave(instance: ServerInstance, signal: AbortSignal | undefined): Promise<Saved> {
  signal?.throwIfAborted();
  const saved = { pieces: [] as Uint8Array[], hasHandles: false, hasStop: true };
  if (isProgram(instance)) return saved;
  let bytes = 0;
  await instance.ask({ kind: "save" }, ({ message, data }) => {
    signal?.throwIfAborted();
    if (message.kind === "unsaved") {
      throw new NineError("EIO", `the old version's save failed: ${message.reason}`);
    }
    if (message.kind !== "saved") return false;
    // Every piece but the last is full, which bounds their number too.
    bytes += message.isLast ? data.byteLength : DATA_BYTES_MAX;
    if (bytes > SAVED_BYTES_MAX) {
      throw new NineError("EFBIG", `the old version's state has more than ${SAVED_BYTES_MAX} bytes`);
    }
    if (data.byteLength > 0) saved.pieces.push(data);
    saved.hasHandles = message.hasHandles;
    saved.hasStop = message.hasStop;
    return message.isLast;
  });
  return saved;
}

/** Has a prepared and started instance restore the state. A module without `restore` fails, unless `mayDrop`. */
export async function restore(instance: ServerInstance, { pieces }: Saved, mayDrop: boolean): Promise<void> {
  if (pieces.length === 0 || isProgram(instance)) return;
  for (const piece of pieces.slice(0, -1)) await instance.send({ kind: "restore", isLast: false }, piece);
  await instance.ask(
    { kind: "restore", isLast: true, mayDrop },
    ({ message }) => message.kind === "restored",
    pieces.at(-1),
  );
}

/** Starts an instance with the state that the last one saved before its idle stop. */
export async function startWith(instance: ServerInstance, saved: Saved, mayDrop: boolean): Promise<Client> {
  await prepare(instance);
  const client = await instance.start();
  using _timer = setTimeout(() => instance.kill("did not restore its state"), STEP_MS.switch);
  await restore(instance, saved, mayDrop);
  return client;
}

/** Has the instance give its reopened files their saved state. */
export async function adopt(instance: ServerInstance, saved: Saved, fids: readonly FidPair[]): Promise<void> {
  if (!saved.hasHandles || isProgram(instance)) return;
  const pairs = new Uint8Array(Uint32Array.from(fids.flat()).buffer);
  await instance.ask({ kind: "adopt" }, ({ message }) => message.kind === "adopted", pairs);
}

function isProgram(instance: ServerInstance): boolean {
  return instance.launch?.load === undefined;
}
