/** Whisper's rate, and the length that it hears at once. */
export const SAMPLES_A_SECOND = 16_000;
export const SECONDS_MAX = 30;

const EXTENSIBLE = 0xfffe;
/** By the format's tag (1 is integers, 3 floats) and the bits of a sample. */
const READERS: Readonly<Record<string, (view: DataView, at: number) => number>> = {
  "1/8": (view, at) => view.getUint8(at) / 128 - 1,
  "1/16": (view, at) => view.getInt16(at, true) / 2 ** 15,
  "1/24": (view, at) => view.getInt16(at + 1, true) / 2 ** 15,
  "1/32": (view, at) => view.getInt32(at, true) / 2 ** 31,
  "3/32": (view, at) => view.getFloat32(at, true),
};

/** The sound of an uncompressed WAV file in one channel at 16 kHz, cut a second after `SECONDS_MAX`. Undefined for other bytes. */
export function speechIn(bytes: Uint8Array): Float32Array | undefined {
  const { "fmt ": format, data } = chunksOf(bytes);
  if (!format || !data || format.byteLength < 16) return undefined;
  const channels = format.getUint16(2, true);
  const rate = format.getUint32(4, true);
  const bits = format.getUint16(14, true);
  const tag = format.getUint16(
    format.getUint16(0, true) === EXTENSIBLE && format.byteLength >= 26 ? 24 : 0,
    true,
  );
  const read = READERS[`${tag}/${bits}`];
  if (!read || channels === 0 || rate === 0) return undefined;
  const frames = Math.floor(data.byteLength / (channels * bits / 8));
  const step = rate / SAMPLES_A_SECOND;
  const length = Math.min(Math.floor(frames / step), (SECONDS_MAX + 1) * SAMPLES_A_SECOND);
  // The mean of the frames that a sample covers also keeps high tones from folding into speech.
  return Float32Array.from({ length }, (_, i) => {
    const first = Math.floor(i * step);
    const end = Math.min(frames, Math.max(first + 1, Math.floor((i + 1) * step)));
    let sum = 0;
    for (let sample = first * channels; sample < end * channels; sample++) {
      sum += read(data, sample * bits / 8);
    }
    return sum / ((end - first) * channels);
  });
}

/** A recorder that wrote to a pipe leaves a length that is too large, so each chunk ends with the file. */
function chunksOf(bytes: Uint8Array): Record<string, DataView | undefined> {
  const name = (at: number) => String.fromCharCode(...bytes.subarray(at, at + 4));
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const chunks: Record<string, DataView> = {};
  if (name(0) !== "RIFF" || name(8) !== "WAVE") return chunks;
  for (let at = 12; at + 8 <= bytes.length && !chunks.data;) {
    const size = Math.min(view.getUint32(at + 4, true), bytes.length - at - 8);
    if (["fmt ", "data"].includes(name(at))) {
      chunks[name(at)] = new DataView(bytes.buffer, bytes.byteOffset + at + 8, size);
    }
    at += 8 + size + size % 2;
  }
  return chunks;
}
