import { writeAll } from "../../../lib/io/write_all.ts";
import { type Duplex, NineError } from "../../../9p/mod.ts";
import { ANSWER_HEAD_BYTES, REFUSAL_ERRNO, REFUSALS } from "./proof.ts";
import { readExactly } from "./tls_stream.ts";

/**
 * Names the kind of a stream whose ends are already proven, `length[1] kind[length]`, and waits for the answer. Throws
 * EACCES or the like if the other end refuses.
 */
export async function requestKind(stream: Duplex, kind: string): Promise<void> {
  const text = new TextEncoder().encode(kind);
  await writeAll(stream, new Uint8Array([text.length, ...text]));
  await readAnswer(stream, kind);
}

export async function readKind(stream: Duplex): Promise<string> {
  const [length] = await readExactly(stream, 1);
  return new TextDecoder().decode(await readExactly(stream, length));
}

/** Reads the answer to a request, in the format of proof.ts, and throws a refusal. */
export async function readAnswer(stream: Duplex, kind: string): Promise<void> {
  const [code, reasonBytes] = await readExactly(stream, ANSWER_HEAD_BYTES);
  await readExactly(stream, reasonBytes);
  if (code === 0) return;
  const refusal = REFUSALS[code - 1] ?? "no such kind";
  throw new NineError(REFUSAL_ERRNO[refusal], `It refused a stream for ${kind}: ${refusal}`);
}
