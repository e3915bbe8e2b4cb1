/** A stream of the kind `translators` carries one question in JSON. The answer is `piece`s and `end`, or `missing`. */
import { z } from "zod";
import type { Duplex } from "../../9p/mod.ts";
import type { Key } from "../../mesh/membership/mod.ts";
import { FrameStream, type RunningMesh } from "../../mesh/runtime/mod.ts";
import { FILE_PATH, parseJson } from "../../node/releases/manifest/mod.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { NAME } from "../../translators/manifest/mod.ts";

const FRAME = { question: 1, piece: 2, end: 3, missing: 4 } as const;
const FRAME_BYTES_MAX = 256 * 1024;
const SILENCE_MS_MAX = 60_000;
/** In one question, and from one publisher. */
export const NAMES_MAX = 256;
export const ASKED_AT_ONCE = 16;

const name = z.string().regex(NAME);
const QUESTION = z.discriminatedUnion("ask", [
  /** A file of the node's registry. */
  z.object({ ask: z.literal("file"), path: FILE_PATH }),
  /** The asker has published or withdrawn this translator. The answer is an `Outcome`. */
  z.object({ ask: z.literal("follow"), name }),
  z.object({ ask: z.literal("versions"), names: z.array(name).max(NAMES_MAX) }),
]);
export type Question = z.infer<typeof QUESTION>;

export async function* askPieces(
  mesh: RunningMesh,
  key: Key,
  question: Question,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const timeout = () => AbortSignal.any([signal, AbortSignal.timeout(SILENCE_MS_MAX)]);
  const stream = new FrameStream(await mesh.connect(key, "translators", timeout()), FRAME_BYTES_MAX);
  try {
    await stream.send(FRAME.question, jsonBytes(question));
    for (;;) {
      const { kind, payload } = await stream.next(timeout());
      if (kind === FRAME.missing) {
        throw new NineError("ENOENT", `${mesh.nameOf(key)} has not published this file`);
      }
      if (payload.length === 0) return;
      yield payload;
    }
  } finally {
    stream.close();
  }
}

/** For an answer of one piece. */
export async function askJson<T>(schema: z.ZodType<T>, ...args: Parameters<typeof askPieces>): Promise<T> {
  for await (const piece of askPieces(...args)) return parseJson(schema, piece, "The answer");
  throw new NineError("EPROTO", "The answer is empty");
}

export async function answer(
  duplex: Duplex,
  piecesFor: (question: Question) => AsyncIterable<Uint8Array>,
): Promise<void> {
  const stream = new FrameStream(duplex, FRAME_BYTES_MAX);
  try {
    const { payload } = await stream.next(AbortSignal.timeout(SILENCE_MS_MAX));
    for await (const piece of piecesFor(parseJson(QUESTION, payload, "The question"))) {
      await stream.send(FRAME.piece, piece);
    }
    // `askJson` does not wait for it.
    await stream.send(FRAME.end, new Uint8Array()).catch(() => {});
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
    await stream.send(FRAME.missing, new Uint8Array());
  } finally {
    stream.close();
  }
}

export function isAway(mesh: RunningMesh, key: Key): boolean {
  return (mesh.peer(key)?.way ?? "away") === "away";
}

export function jsonBytes(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}
