/** A stream of the kind `attest` carries one challenge, and the evidence or a refusal. */
import type { Duplex } from "../../../9p/mod.ts";
import { checkedJson } from "../../../lib/json.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import type { Key, OperationId } from "../../membership/mod.ts";
import { FrameStream } from "../../network/frame_stream.ts";
import { type BootLog, quoteOf } from "../tpm/mod.ts";
import {
  CHALLENGE,
  type Challenge,
  EVIDENCE,
  type Evidence,
  type Measurements,
  quotedHash,
} from "./report.ts";

const FRAME = { challenge: 1, evidence: 2, failed: 3 } as const;
const CHALLENGE_BYTES_MAX = 1024;
const EVIDENCE_BYTES_MAX = 8 * 1024 * 1024;
const REASON_LENGTH_MAX = 500;
const CHALLENGE_MS = 10_000;

export interface AnsweringNode {
  readonly mesh: OperationId;
  readonly node: Key;
  /** The path of its TPM. */
  readonly tpm: string | undefined;
  measure(wantsFiles: boolean): Promise<Measurements>;
  /** The log of an image, which stays as it is until it is disposed of. */
  holdBootLog?(): Promise<Disposable & { readonly log: BootLog } | undefined>;
}

export async function evidenceFor(
  { nonce, wantsFiles, wantsLog }: Challenge,
  attester: AnsweringNode,
): Promise<Evidence> {
  const { mesh, node, tpm } = attester;
  const report = JSON.stringify({ mesh, node, nonce, ...await attester.measure(wantsFiles) });
  if (tpm === undefined) return { report };
  try {
    using held = wantsLog ? await attester.holdBootLog?.() : undefined;
    const quote = await quoteOf(tpm, quotedHash(report), held !== undefined);
    return { report, quote, ...held && { log: held.log } };
  } catch (thrown) {
    return { report, tpmTrouble: reasonOf(thrown).slice(0, REASON_LENGTH_MAX) };
  }
}

/** Sends the challenge, and closes the stream. The evidence is not judged yet. */
export async function challenge(duplex: Duplex, asked: Challenge, signal: AbortSignal): Promise<Evidence> {
  const stream = new FrameStream(duplex, EVIDENCE_BYTES_MAX);
  try {
    await stream.send(FRAME.challenge, encode(JSON.stringify(asked)));
    const { kind, payload } = await stream.next(signal);
    if (kind === FRAME.evidence) return checkedJson(EVIDENCE, decode(payload), "The answer");
    throw new NineError(
      "EIO",
      `It could not measure itself: ${decode(payload.subarray(0, REASON_LENGTH_MAX))}`,
    );
  } finally {
    stream.close();
  }
}

/** Answers one challenge, and closes the stream. */
export async function answerChallenge(
  duplex: Duplex,
  answer: (asked: Challenge) => Promise<Evidence>,
): Promise<void> {
  const stream = new FrameStream(duplex, CHALLENGE_BYTES_MAX);
  try {
    const { payload } = await stream.next(AbortSignal.timeout(CHALLENGE_MS));
    await answer(checkedJson(CHALLENGE, decode(payload), "The challenge")).then(
      (evidence) => stream.send(FRAME.evidence, encode(JSON.stringify(evidence))),
      (thrown) => stream.send(FRAME.failed, encode(reasonOf(thrown))),
    );
    // The other node closes the stream when it has read everything.
    await stream.next(AbortSignal.timeout(CHALLENGE_MS)).catch(() => {});
  } finally {
    stream.close();
  }
}

const encode = (text: string) => new TextEncoder().encode(text);
const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
