import { type Duplex, NineError } from "../../../../9p/mod.ts";
import { startWorker } from "../../../../os/mod.ts";
import type { Cloned, CloneProgress, ContentsChoice } from "../../../../state/worker/mod.ts";
import { onAbort } from "../../../../lib/async/or_aborted.ts";
import type { FromCopyWorker, ToCopyWorker } from "./first_copy_messages.ts";
import { type CopyHolder, HolderLink } from "./holder_link.ts";
import { closeSchema, openSchema, parseHello, parseJson, PEER, PEER_PROTOCOL } from "../wire/peer_frames.ts";
import { PeerLink } from "../wire/peer_link.ts";

export interface FirstCopyOptions {
  /** The new replica's folder, which is missing or empty. */
  readonly folder: string;
  /** The volume's id. */
  readonly volume: string;
  readonly contents?: ContentsChoice;
  /** See `CloneOptions.namesFirst`. */
  readonly namesFirst?: boolean | "always";
  /** The file with the home's signing key. */
  readonly keyFile?: string;
  /** The source's name, if it is no authority. The copy then has to be confirmed by an authority. */
  readonly unconfirmedFrom?: string;
  /** If there are several, large contents come from all of them at once. The source must be among them. */
  readonly holders?: readonly CopyHolder[];
  readonly signal?: AbortSignal;
  /** The attempt fails with ETIMEDOUT after this long without progress; 60 s by default. */
  readonly stallMs?: number;
  onProgress?(progress: CloneProgress): void;
}

/** Reading from the peer pauses while the Worker has this many unprocessed bytes. */
const AHEAD_BYTES = 8 * 1024 * 1024;
/** The interval of keep-alives. */
const ALIVE_MS = 10_000;
const STALL_MS = 60_000;
/** The final check reports no progress, so the stall limit grows by this much for each row. */
const CHECK_MS_PER_ROW = 1;
/** A slow processor may have most contents left to verify by then. */
const CHECK_BYTES_PER_MS = 500;
const CHANNEL = 1;

/**
 * Clones a peer's replica over the stream, and closes the stream. After an interruption, the next attempt reuses the
 * contents that have arrived, from any peer. Throws EIO if it did not finish, and EACCES if the peer refuses, is busy or has paused.
 * Given a function that dials, it starts its Workers during the round trips of the dial.
 */
export async function firstCopy(
  stream: Duplex | (() => Promise<Duplex>),
  options: FirstCopyOptions,
): Promise<Cloned> {
  const { volume, signal, onProgress, folder, contents = "whole", keyFile, holders = [] } = options;
  const { stallMs = STALL_MS, unconfirmedFrom } = options;
  using workers = new DisposableStack();
  const worker = startWorker(new URL("./first_copy_worker.ts", import.meta.url), "first copy");
  // It is started here, so that it too loads during the dial.
  const check = startWorker(
    new URL("../../../../state/clone/rows_check_worker.ts", import.meta.url),
    "check",
  );
  for (const each of [worker, check]) workers.defer(() => each.terminate());
  const { port1: checkPort, port2 } = new MessageChannel();
  check.postMessage({ kind: "listen", port: port2 }, [port2]);
  const say = (message: ToCopyWorker, transfer: Transferable[] = []) => worker.postMessage(message, transfer);
  const holderLinks: HolderLink[] = [];
  const readHolder = async (holder: number) => {
    const payload = await (holderLinks[holder] ??= new HolderLink(holders[holder], volume)).read();
    say({ kind: "fromHolder", holder, payload }, payload ? [payload.buffer as ArrayBuffer] : []);
  };
  const done = Promise.withResolvers<Cloned>();
  // It may be rejected before it is awaited.
  done.promise.catch(() => {});
  worker.onerror = check.onerror = (event) => {
    event.preventDefault();
    done.reject(new NineError("EIO", `The first copy ended: ${event.message}`));
  };
  const link = new PeerLink(typeof stream === "function" ? await stream() : stream);
  const room = { ahead: 0, wake: () => {} };
  // The peer's keep-alives are no progress: it also sends them while its volume is stuck.
  let movedMs = performance.now();
  let checkMs = 0;
  const stop = (reason: unknown) => {
    done.reject(reason);
    link.close();
  };
  using _listener = onAbort(signal, () => stop(signal!.reason));
  const alive = setInterval(() => {
    // Here and below, the loop that reads the link reports a broken connection.
    link.send({ kind: PEER.alive, channel: CHANNEL, payload: new Uint8Array() }).catch(() => {});
    const stillMs = performance.now() - movedMs;
    if (stillMs < stallMs + checkMs) return;
    stop(new NineError("ETIMEDOUT", `The copy made no progress for ${Math.round(stillMs / 1000)} s`));
  }, Math.min(ALIVE_MS, stallMs));
  worker.onmessage = ({ data }: MessageEvent<FromCopyWorker>) => {
    movedMs = performance.now();
    if (data.kind === "progress") {
      const { rows, bytes, isChecking } = data.progress;
      checkMs = rows * CHECK_MS_PER_ROW + (isChecking ? bytes / CHECK_BYTES_PER_MS : 0);
    }
    if (data.kind === "took") {
      room.ahead -= data.bytes;
      room.wake();
    } else if (data.kind === "begin") {
      const { key } = data;
      const open = openSchema.parse({ do: "clone", key, contents });
      link.sendJson(PEER.open, CHANNEL, open).catch(() => {});
    } else if (data.kind === "message") {
      link.send({ kind: PEER.message, channel: CHANNEL, payload: data.payload }).catch(() => {});
    } else if (data.kind === "readHolder") void readHolder(data.holder);
    else if (data.kind === "toHolder") holderLinks[data.holder].send(data.payload);
    else if (data.kind === "refuseHolder") {
      holderLinks[data.holder].close();
      holders[data.holder].onRefused(data.reason);
    } else if (data.kind === "progress") onProgress?.(data.progress);
    else if (data.kind === "done") done.resolve(data.cloned);
    else done.reject(new NineError(data.errno, data.reason));
  };
  try {
    signal?.throwIfAborted();
    await link.sendJson(PEER.hello, 0, { protocol: PEER_PROTOCOL, volume, isNew: true });
    let isGreeted = false;
    const heard = (async () => {
      for await (const frame of link.frames()) {
        if (!isGreeted) {
          if (parseHello(frame, volume).isPaused) {
            throw new NineError("EACCES", "The volume is paused there, until lux9 mesh resume on that node");
          }
          isGreeted = true;
          say({
            kind: "start",
            folder,
            contents,
            namesFirst: options.namesFirst,
            keyFile,
            unconfirmedFrom,
            checkPort,
            holders: holders.length,
          }, [checkPort]);
        } else if (frame.kind === PEER.message && frame.channel === CHANNEL) {
          const { payload } = frame;
          room.ahead += payload.byteLength;
          say({ kind: "message", payload }, [payload.buffer as ArrayBuffer]);
          while (room.ahead > AHEAD_BYTES && !link.isClosed) {
            await new Promise<void>((next) => room.wake = next);
          }
        } else if (frame.kind === PEER.close && frame.channel === CHANNEL) {
          const { failed } = parseJson(closeSchema, frame);
          if (failed === "busy") {
            throw new NineError(
              "EACCES",
              "The peer does not allow this copy, or is making others: try again",
            );
          }
          return say({ kind: "end" });
        }
      }
      if (!isGreeted) throw new NineError("EIO", "The peer ended the connection before it said anything");
      say({ kind: "end" });
    })();
    heard.catch((thrown) => done.reject(thrown));
    return await done.promise;
  } finally {
    clearInterval(alive);
    room.wake();
    link.close();
    for (const each of holderLinks) each.close();
  }
}
