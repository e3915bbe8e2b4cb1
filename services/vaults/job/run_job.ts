import { CallChannel, invoke, type MethodCall } from "../../../lib/supervisor/mod.ts";
import { onAbort, orAborted } from "../../../lib/async/or_aborted.ts";
import { NineError, startWorker } from "../../../os/mod.ts";
import type { ExchangePort, Frame } from "../../../state/volume/mod.ts";
import type { LockedStore } from "../exchange/mod.ts";
import type { Calls, Jobs } from "./messages.ts";
import { bufferOf } from "./buffer_of.ts";
import { listSizes, OBJECT, sweep } from "../store/mod.ts";
import type { SpareWorker } from "./spare_worker.ts";

/** After an abort, a job has this long to close its files before its Worker is ended. */
const UNWIND_MS = 3000;

export interface JobHost extends
  Partial<
    Pick<Calls, "remember" | "notice" | "pass" | "scanEnds" | "known" | "nextQuestion" | "onDamage">
  > {
  readonly store: LockedStore;
  readonly signal: AbortSignal;
  readonly spare?: SpareWorker;
  /** Asked at the end: whether another job will follow soon. */
  isFollowed?(): boolean;
  exchange?(): Promise<ExchangePort>;
  /** Called with the size of each object that was sent or received. */
  onBytes?(bytes: number): void;
}

/** Runs one job in a Worker. After an abort, every call of the job fails. */
export async function runJob<Kind extends keyof Jobs>(
  kind: Kind,
  job: Jobs[Kind][0],
  host: JobHost,
): Promise<Jobs[Kind][1]> {
  const { store, signal, onBytes } = host;
  signal.throwIfAborted();
  const ports = new Map<number, ExchangePort>();
  let last = 0;
  let isOver = false;
  const calls: Calls = {
    list: (group) => store.list(group),
    listSizes: (group) => listSizes(store, group),
    async get(name) {
      const bytes = await store.get(name);
      onBytes?.(bytes?.length ?? 0);
      return bytes;
    },
    async put(name, bytes) {
      const { length } = bytes;
      await store.put(name, bytes);
      onBytes?.(length);
    },
    remove: (name) => store.remove(name),
    sweep: (unused) => sweep(store, unused),
    checkHead: async () => await store.checkHead?.(),
    remember: (memory) => host.remember!(memory),
    notice: (text) => host.notice!(text),
    pass: (ids) => host.pass!(ids),
    scanEnds: () => host.scanEnds!(),
    known: () => host.known!(),
    nextQuestion: (answer) => host.nextQuestion!(answer),
    onDamage: async (damage) => await host.onDamage?.(damage),
    async openPort() {
      const port = await host.exchange!();
      if (isOver) port.close();
      else ports.set(++last, port);
      return last;
    },
    writePort: async (port, frame) => await ports.get(port)?.give([frame]),
    // Closing the port ends the wait, so the signal need never abort.
    readPort: async (port) => await ports.get(port)?.next(new AbortController().signal),
    closePort: (port) => Promise.resolve(ports.get(port)?.close()).then(() => void ports.delete(port)),
  };
  let isReused = false;
  const worker = host.spare?.take() ?? startWorker(new URL("./worker.ts", import.meta.url), "vault");
  const channel = new CallChannel({
    post: (message, transfer) => worker.postMessage(message, transfer),
    serve(call) {
      signal.throwIfAborted();
      return orAborted(Promise.resolve(invoke(calls, call)), signal);
    },
    resultTransfers,
  });
  worker.onmessage = ({ data }) => channel.receive(data);
  worker.onerror = (event) => {
    event.preventDefault();
    channel.close(new NineError("EIO", `The vault's Worker ended: ${event.message}`));
  };
  let timer: ReturnType<typeof setTimeout> | undefined;
  using _listener = onAbort(signal, () => timer = setTimeout(() => channel.close(signal.reason), UNWIND_MS));
  try {
    const jobs = channel.remote<Record<keyof Jobs, (job: unknown) => unknown>>();
    const result = await jobs[kind](job);
    isReused = host.isFollowed?.() === true && !signal.aborted;
    return result as Jobs[Kind][1];
  } catch (thrown) {
    signal.throwIfAborted();
    throw thrown;
  } finally {
    isOver = true;
    channel.close(new NineError("EBADF", "The job has ended"));
    clearTimeout(timer);
    for (const port of ports.values()) port.close();
    if (isReused && host.spare) host.spare.keep(worker);
    else worker.terminate();
  }
}

function resultTransfers(value: unknown, { method, args }: MethodCall): Transferable[] {
  if (method === "readPort") return bufferOf((value as Frame | undefined)?.payload);
  // Only objects are transferred, since a store may keep the bytes of its head.
  return method === "get" && OBJECT.test(args[0] as string) ? bufferOf(value) : [];
}
