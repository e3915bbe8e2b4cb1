/** Answers `/volumes.size`, and the same question of a member that may subscribe to a volume. */
import { z } from "zod";
import { type Duplex, NineError } from "../../9p/mod.ts";
import { splitWords } from "../../lib/text/words.ts";
import { FrameStream } from "../../mesh/network/frame_stream.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { KEYS_MAX, measureVolume } from "./measure_volume.ts";
import type { VolumeSize } from "./volume_size.ts";

const QUESTION_BYTES_MAX = 32 * 1024;
const ANSWER_BYTES_MAX = 1024 * 1024;
/** Without an answer by then, the copy starts unchecked. */
const QUICK_MS = 15_000;
const EXACT_MS = 120_000;
const HOLDERS_MAX = 3;

const QUESTION = z.object({ path: z.string().max(4096), isExact: z.boolean() });
const amount = z.number().min(0);
const ANSWER = z.object({
  isDirectory: z.boolean(),
  storedBytes: amount,
  isPartial: z.boolean(),
  files: amount,
  bytes: amount,
  thinBytes: amount,
  compressedBytes: amount,
  distinctBytes: amount,
  denseBytes: amount,
  keys: z.array(z.number()).max(KEYS_MAX),
  keyedBytes: amount,
});

export interface SizeHost {
  readonly mesh: RunningMesh | undefined;
  store(volume: string): Promise<VolumeStore>;
}

export async function answerLine(
  host: SizeHost,
  line: string,
  signal: AbortSignal,
): Promise<VolumeSize | undefined> {
  const [of, volume, path, effort, ...more] = splitWords(line);
  if (!["own", "shared"].includes(of) || !["total", "quick", "exact"].includes(effort) || more.length > 0) {
    throw new NineError("EINVAL", `${JSON.stringify(line)}: write own|shared VOLUME PATH total|quick|exact`);
  }
  const isExact = effort === "exact";
  if (of === "own") return await measureVolume(await host.store(volume), path, isExact, effort === "total");
  const limited = AbortSignal.any([signal, AbortSignal.timeout(isExact ? EXACT_MS : QUICK_MS)]);
  return host.mesh && await askHolders(host.mesh, volume, { path, isExact }, limited);
}

/** The sharer is asked first, as it is the most likely to have all contents. */
async function askHolders(
  mesh: RunningMesh,
  volume: string,
  question: z.infer<typeof QUESTION>,
  signal: AbortSignal,
): Promise<VolumeSize | undefined> {
  const shared = mesh.kept.membership.volumes.values().find(({ name }) => name === volume);
  if (shared === undefined) return undefined;
  const holders = mesh.peers.filter(({ key, way }) => way !== "away" && shared.holders.has(key))
    .sort((a, b) => Number(b.key === shared.sharer) - Number(a.key === shared.sharer));
  for (const { key } of holders.slice(0, HOLDERS_MAX)) {
    let stream: FrameStream | undefined;
    try {
      stream = new FrameStream(await mesh.connect(key, `size ${shared.id}`, signal), ANSWER_BYTES_MAX);
      await send(stream, question);
      return ANSWER.parse(await receive(stream, signal));
    } catch {
      // The holder refuses, or has gone. The first copy reports both.
    } finally {
      stream?.close();
    }
  }
  return undefined;
}

export async function answerMember(duplex: Duplex, store: VolumeStore): Promise<void> {
  const stream = new FrameStream(duplex, QUESTION_BYTES_MAX);
  const { path, isExact } = QUESTION.parse(await receive(stream, AbortSignal.timeout(QUICK_MS)));
  await send(stream, await measureVolume(store, path, isExact));
  stream.close();
}

function send(stream: FrameStream, value: object): Promise<void> {
  return stream.send(0, new TextEncoder().encode(JSON.stringify(value)));
}

async function receive(stream: FrameStream, signal: AbortSignal): Promise<unknown> {
  return JSON.parse(new TextDecoder().decode((await stream.next(signal)).payload));
}
