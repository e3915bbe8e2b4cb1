import { type MaybePromise, O, type Tree } from "../../../9p/mod.ts";
import { FRAME, type Frame, FrameReader, packFrame, type VolumeStore } from "../../../state/volume/mod.ts";

/** One copy's end of an exchange: frames out of it and into it. */
export interface End {
  /** The next frames; none once it has ended. */
  read(signal: AbortSignal): Promise<readonly Frame[]>;
  write(frame: Frame): Promise<void>;
  close(): Promise<void>;
}

const READ_BYTES = 1024 * 1024;

/** The copy of a volume that a node serves. */
export async function nodeEnd(tree: Tree, volume: string): Promise<End> {
  const file = await tree.open(`/sync/${volume}`, O.RDWR);
  const buffer = new Uint8Array(READ_BYTES);
  let readAt = 0;
  let writtenAt = 0;
  return {
    read: framesOf(async (signal) => {
      const count = await file.read(readAt, buffer, signal);
      readAt += count;
      return buffer.slice(0, count);
    }),
    async write(frame) {
      const bytes = packFrame(frame);
      for (let done = 0; done < bytes.byteLength;) {
        const count = await file.write(writtenAt, bytes.subarray(done));
        done += count;
        writtenAt += count;
      }
    },
    close: () => file.close(),
  };
}

/** The copy of a volume that nobody else has open. */
export async function storeEnd(store: VolumeStore): Promise<End> {
  const exchange = await store.exchange();
  return {
    async read(signal) {
      const frame = await exchange.next(signal);
      return frame ? [frame] : [];
    },
    async write(frame) {
      await exchange.write(packFrame(frame));
    },
    close() {
      exchange.close();
      return Promise.resolve();
    },
  };
}

export function wordOf(value: unknown): Frame {
  return { kind: FRAME.word, payload: new TextEncoder().encode(JSON.stringify(value)) };
}

/** Reads until at least one frame is whole. No bytes mean the end. */
function framesOf(readBytes: (signal: AbortSignal) => MaybePromise<Uint8Array>): End["read"] {
  const reader = new FrameReader();
  return async (signal) => {
    for (;;) {
      const bytes = await readBytes(signal);
      const frames = [...reader.add(bytes)];
      if (frames.length > 0 || bytes.byteLength === 0) return frames;
    }
  };
}
