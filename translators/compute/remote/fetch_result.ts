import { createHash } from "node:crypto";
import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";
import { type About, notesOf, type Result, type ResultCache, type Spool } from "../../cache/mod.ts";
import { ModuleFailure } from "../runs/module_failure.ts";
import type { Job } from "./job.ts";
import { ANSWER, ANSWER_BYTES_MAX } from "../job_messages.ts";
import type { JobFile } from "../peers.ts";

/** A longer result goes to a file. */
const INLINE_BYTES_MAX = 256 * 1024;
const READ_BYTES = 1024 * 1024;
const LF = 0x0a;

/** Gives a job to one node, and caches the result. Throws `ModuleFailure`, or the reason why this node gave none. */
export async function fetchResult(
  job: Job,
  node: string,
  file: JobFile,
  cache: ResultCache,
  spool: Spool,
): Promise<{ result: Result; isCached: boolean }> {
  const question = new TextEncoder().encode(JSON.stringify(job.address()));
  for (let at = 0; at < question.length;) {
    const count = await file.write(at, question.subarray(at));
    if (count === 0) throw new NineError("EPROTO", "It did not take the job");
    at += count;
  }
  const first = await file.read(0, ANSWER_BYTES_MAX);
  const start = first.indexOf(LF) + 1;
  const answer = ANSWER.parse(JSON.parse(new TextDecoder().decode(first.subarray(0, start))));
  if (answer.kind === "declined") throw new NineError("EAGAIN", answer.reason);
  if (answer.kind === "failed") {
    throw new ModuleFailure(answer.errno, `${answer.reason} (on ${node})`, { trail: answer.trail });
  }
  const { isCached, about: { size, notes } } = answer;
  if (size > job.outputBytesMax) {
    throw new NineError("EPROTO", `Its result has ${size} bytes; the limit is ${job.outputBytesMax}`);
  }
  const about: About = {
    ...answer.about,
    notes: notesOf(new TextEncoder().encode(notes)) || undefined,
    node,
  };
  const pieces = checkedPieces(file, first.subarray(start), start, about);
  if (size <= INLINE_BYTES_MAX) {
    const bytes = concatenate(await Array.fromAsync(pieces, (piece) => piece.slice()));
    return { result: cache.putBytes(job.id, bytes, about, spool.user), isCached };
  }
  try {
    if (!spool.grow(size)) throw spool.refusal;
    using output = await Deno.open(spool.path, { write: true, create: true, truncate: true, mode: 0o600 });
    for await (const piece of pieces) {
      for (let at = 0; at < piece.length;) at += await output.write(piece.subarray(at));
    }
    return { result: await cache.putFile(job.id, spool, about, spool.user), isCached };
  } catch (thrown) {
    spool.discard();
    throw thrown;
  }
}

/** The result, which begins at the offset `start` with the bytes `head`. */
async function* checkedPieces(
  file: JobFile,
  head: Uint8Array,
  start: number,
  { size, hash }: About,
): AsyncGenerator<Uint8Array> {
  const digest = createHash("sha256").update(head);
  let at = head.length;
  yield head;
  while (at < size) {
    const piece = await file.read(start + at, Math.min(READ_BYTES, size - at));
    if (piece.length === 0) break;
    digest.update(piece);
    at += piece.length;
    yield piece;
  }
  if (at !== size || digest.digest("hex") !== hash) {
    throw new NineError("EPROTO", "Its result does not have the announced length and hash");
  }
}
