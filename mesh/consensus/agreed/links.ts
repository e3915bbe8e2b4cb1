import { Buffer } from "node:buffer";
import { setTimeout as sleep } from "node:timers/promises";
import { type Announcement, type Message, type Output, parseMessage, placementOf } from "../protocol/mod.ts";
import { turns } from "../../../lib/async/turns.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { Voter } from "../finality/mod.ts";
import type { Member } from "../../membership/mod.ts";
import { degree, type Verdict } from "../../network/connections/mod.ts";
import { neighboursOf } from "../../network/overlay/mod.ts";
import type { RunningMesh } from "../../runtime/mod.ts";
import type { Agreement } from "./agreement.ts";
import { Topics } from "./topics.ts";

const FRAME_BYTES = 128 * 1024;
/** Above the largest row of a ledger. */
const LINE_BYTES_MAX = 16 * 1024 * 1024;
/** How long the messages of one peer may keep the main isolate. */
const BUSY_MS = 5;
/** A peer is read this much later after each message that is refused. */
const PENALTY_MS = 50;
const CARRIERS = { votes: "direct", blocks: "libp2p" } as const;

/** Connects a replica to the mesh: its messages travel as lines of JSON in member streams, and its announcements by gossip. */
export class Links {
  /** For each peer that takes part, the beginning of its next line. */
  readonly #links = new Map<string, { parts: Uint8Array[]; bytes: number; busyMs: number }>();
  readonly #topics: Topics;
  #isClosed = false;
  /** The voters as of the last `renew`. */
  #voters: readonly Voter[] | undefined;

  constructor(
    readonly mesh: RunningMesh,
    readonly agreement: Agreement,
    readonly onError: (thrown: unknown) => void,
  ) {
    this.#topics = new Topics({
      gossip: mesh.gossip,
      admits: (key) => isKeeper(mesh.kept.membership.members.get(key)) && mesh.versions.admits(key) !== false,
      hear: (from, read) => this.#hear(from, read),
    });
    const renew = () => this.renew();
    mesh.use({ met: renew, lost: renew, neighboursChanged: renew });
  }

  /**
   * Asks for the streams that the replica needs, and takes all members with a stream as its peers. `fresh` is one whose stream
   * has changed. A relay gets nothing.
   */
  renew(fresh?: string): void {
    if (this.#isClosed) return;
    const { mesh } = this;
    const { replica } = this.agreement;
    const { kept, talks } = mesh;
    const takesPart = isKeeper(kept.self);
    const keepers = takesPart ? kept.members.filter(isKeeper).map(({ key }) => key) : [];
    const others = new Set(keepers.filter((key) => key !== kept.key && mesh.versions.admits(key) !== false));
    this.#voters = replica.final.ledger.voters;
    const placement = placementOf({
      own: kept.key,
      keepers: [...others],
      present: mesh.peers.filter(({ key, way }) => way !== "away" && others.has(key)),
      voters: this.#voters.map(({ member }) => member).filter((key) => keepers.includes(key)),
      neighboursAmong: (keys) => neighboursOf(kept.key, keys, degree()),
    });
    replica.place(placement);
    this.#topics.isJoined = takesPart;
    for (const key of this.#links.keys()) {
      if (key !== fresh && others.has(key) && talks.has(key)) continue;
      this.#links.delete(key);
      replica.lost(key);
    }
    for (const key of others) {
      if (this.#links.has(key) || !talks.has(key)) continue;
      this.#links.set(key, { parts: [], bytes: 0, busyMs: 0 });
      replica.met(key);
    }
    mesh.holdStreams(new Map([...placement.streams].map(([key, load]) => [key, CARRIERS[load]])));
    this.agreement.stir();
  }

  send({ send, publish }: Pick<Output, "send" | "publish">): void {
    this.#sendLines(send);
    for (const announcement of publish) this.#topics.publish(announcement);
    if (this.agreement.replica.final.ledger.voters !== this.#voters) this.renew();
  }

  close(): void {
    this.#isClosed = true;
    this.#topics.isJoined = false;
    this.mesh.holdStreams(new Map());
  }

  #sendLines(messages: Output["send"]): void {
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
      if (end === 0) {
        link.parts.push(bytes);
        return;
      }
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
      this.#report(peer, thrown);
      return false;
    } finally {
      this.agreement.stir();
    }
  }

  #hear(from: string, read: () => Announcement): Verdict {
    try {
      return this.agreement.replica.hear(from, read()) ? "accept" : "ignore";
    } catch (thrown) {
      this.#report(from, thrown);
      return errnoOf(thrown) === Errno.EPROTO ? "reject" : "ignore";
    } finally {
      this.agreement.stir();
    }
  }

  #report(peer: string, thrown: unknown): void {
    this.onError(new NineError(errnoOf(thrown), `From ${this.mesh.nameOf(peer)}: ${reasonOf(thrown)}`));
  }
}

function isKeeper(member: Member | undefined): boolean {
  return member !== undefined && !member.removed && member.role !== "relay";
}
