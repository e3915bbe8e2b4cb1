import { Buffer } from "node:buffer";
import { setTimeout as sleep } from "node:timers/promises";
import { type Message, type Output, parseMessage } from "../replica/mod.ts";
import { turns } from "../../lib/turns.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { RunningMesh } from "../membership/mod.ts";
import type { Agreement } from "./agreement.ts";

const FRAME_BYTES = 128 * 1024;
/** Above the largest row of a ledger. */
const LINE_BYTES_MAX = 16 * 1024 * 1024;
/** How long the messages of one peer may keep the main isolate. */
const BUSY_MS = 5;
/** A peer is read this much later after each message that is refused. */
const PENALTY_MS = 50;

/** Carries a replica's messages as lines of JSON, in the stream that members already have to each other. */
export class Links {
  /** For each peer that takes part, the beginning of its next line. */
  readonly #links = new Map<string, { parts: Uint8Array[]; bytes: number; busyMs: number }>();

  constructor(
    readonly mesh: RunningMesh,
    readonly agreement: Agreement,
    readonly onTrouble: (thrown: unknown) => void,
  ) {}

  /** Takes all members with a stream as peers. `fresh` is one whose stream has changed. A relay gets nothing. */
  renew(fresh?: string): void {
    const [{ kept, talks }, { replica }] = [this.mesh, this.agreement];
    const members = kept.members.filter(({ role }) => role !== "relay").map(({ key }) => key);
    const peers = members.includes(kept.key) ? members.filter((key) => talks.has(key)) : [];
    for (const key of this.#links.keys()) {
      if (key !== fresh && peers.includes(key)) continue;
      this.#links.delete(key);
      replica.lost(key);
    }
    for (const key of peers.filter((key) => !this.#links.has(key))) {
      this.#links.set(key, { parts: [], bytes: 0, busyMs: 0 });
      replica.met(key);
    }
    this.agreement.stir();
  }

  send(messages: Output["send"]): void {
    const lines = new Map<Message, string>();
    const texts = new Map<string, string>();
    for (const [peer, message] of messages) {
      if (!lines.has(message)) lines.set(message, `${JSON.stringify(message)}\n`);
      if (this.#links.has(peer)) texts.set(peer, (texts.get(peer) ?? "") + lines.get(message));
    }
    for (const [peer, text] of texts) {
      const bytes = Buffer.from(text);
      for (let at = 0; at < bytes.length; at += FRAME_BYTES) {
        this.mesh.talks.sendAgreed(peer, bytes.subarray(at, at + FRAME_BYTES));
      }
    }
  }

  /** Resolves when the peer's next frame may be read. Throws EPROTO for a line without end. */
  async receive(peer: string, bytes: Uint8Array): Promise<void> {
    const link = this.#links.get(peer);
    while (link && link === this.#links.get(peer) && bytes.length > 0) {
      const end = bytes.indexOf(0x0a) + 1;
      link.bytes += end || bytes.length;
      if (link.bytes > LINE_BYTES_MAX || link.parts.length > LINE_BYTES_MAX / FRAME_BYTES) {
        throw new NineError("EPROTO", `A message about /agreed does not end within ${LINE_BYTES_MAX} bytes`);
      }
      if (end === 0) return void link.parts.push(bytes);
      const line = Buffer.concat([...link.parts.splice(0), bytes.subarray(0, end)]).toString();
      [link.bytes, bytes] = [0, bytes.subarray(end)];
      const started = performance.now();
      if (!this.#take(peer, line)) await sleep(PENALTY_MS);
      link.busyMs += performance.now() - started;
      if (link.busyMs < BUSY_MS) continue;
      link.busyMs = 0;
      await turns.next();
    }
  }

  #take(peer: string, line: string): boolean {
    try {
      this.agreement.replica.receive(peer, parseMessage(line));
      return true;
    } catch (thrown) {
      this.onTrouble(new NineError(errnoOf(thrown), `From ${this.mesh.nameOf(peer)}: ${reasonOf(thrown)}`));
      return false;
    } finally {
      this.agreement.stir();
    }
  }
}
