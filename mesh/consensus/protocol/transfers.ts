import { isCertificate } from "../finality/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { Ledger, type Row } from "../ledger/mod.ts";
import { ITEMS_MAX, type Of, PART_LENGTH } from "./messages.ts";
import { advanced, proofAfter, type Sealed, votersOfTerm } from "./sealed.ts";
import type { Host } from "./types.ts";

/** A peer that is at most this many heights behind gets the difference, and not the whole state. */
const RECENT_MAX = 32;
const STATE_LENGTH_MAX = 192 * 1024 * 1024;
/** How long a part may take, and how long a peer whose transfer failed is passed over. */
const PART_MS = 15_000;
const SHUN_MS = 30_000;
/** After a peer's first bad part. It is short, since a part may be repeated when a stream is replaced. */
const FIRST_SHUN_MS = 1000;

interface Incoming {
  readonly peer: string;
  /** The ledger that the node asked with, and the certificates that came since. */
  proven: Sealed;
  ledger: Ledger | undefined;
  length: number;
  deadline: number;
}

/** Brings a node that is behind to the newest state, part by part. Only certificates and the state's hash are trusted. */
export class Transfers {
  readonly #host: Host;
  readonly #recent: Ledger[] = [];
  readonly #outgoing = new Map<string, Generator<Of<"part">, undefined>>();
  readonly #shunnedUntil = new Map<string, number>();
  #incoming: Incoming | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  remember(ledger: Ledger): void {
    if (this.#recent.push(ledger) > RECENT_MAX) this.#recent.shift();
  }

  lost(peer: string): void {
    this.#outgoing.delete(peer);
    if (this.#incoming?.peer === peer) this.#incoming = undefined;
  }

  /** The part that a peer asks for. */
  serve(peer: string, asked: Of<"fetch" | "more">, sealed: Sealed): Of<"part"> | undefined {
    if (asked.kind === "fetch" && asked.height < sealed.height) {
      const base = this.#recent.find((ledger) => ledger.hash(this.#host.rules.crypto) === asked.state);
      this.#outgoing.set(peer, partsOf(sealed, asked.height, base));
    }
    const part = this.#outgoing.get(peer)?.next().value;
    if (part?.isLast) this.#outgoing.delete(peer);
    return part;
  }

  /** Whether to send `fetch` to the peer: one transfer runs at a time. */
  begin(peer: string, from: Sealed): boolean {
    const now = this.#host.now();
    if (this.#incoming && now > this.#incoming.deadline) this.#fail(this.#incoming, SHUN_MS);
    if (this.#incoming || now < (this.#shunnedUntil.get(peer) ?? now)) return false;
    this.#incoming = { peer, proven: from, ledger: undefined, length: 0, deadline: now + PART_MS };
    return true;
  }

  /** The proven state after the last part; undefined for a part that nobody waits for. Throws EPROTO. */
  take(peer: string, part: Of<"part">): Sealed | "more" | undefined {
    const incoming = this.#incoming;
    if (incoming?.peer !== peer) return undefined;
    try {
      return this.#take(incoming, part);
    } catch (thrown) {
      this.#fail(incoming, this.#shunnedUntil.has(peer) ? SHUN_MS : FIRST_SHUN_MS);
      throw thrown;
    }
  }

  #take(incoming: Incoming, { certificates, rows, isDifference, isLast }: Of<"part">): Sealed | "more" {
    const { crypto } = this.#host.rules;
    for (const certificate of certificates) {
      const { era, height, terms, ledger } = incoming.proven;
      const voters = votersOfTerm(incoming.proven, terms.length)!;
      const { checkpoint } = certificate;
      const follows = checkpoint.height > height && checkpoint.term === terms.length;
      if (!follows || !isCertificate(certificate, voters, era.id, crypto)) {
        throw new NineError(
          "EPROTO",
          `Checkpoint ${checkpoint.height} is not signed by the voters known here`,
        );
      }
      incoming.proven = advanced(incoming.proven, [certificate], ledger);
    }
    const length = JSON.stringify(rows).length;
    incoming.length += length;
    if (
      incoming.length > STATE_LENGTH_MAX || !isLast && length < PART_LENGTH && certificates.length < ITEMS_MAX
    ) {
      throw new NineError(
        "EPROTO",
        `A state comes in short parts, or has over ${STATE_LENGTH_MAX} characters`,
      );
    }
    const { proven } = incoming;
    const ledger = (incoming.ledger ?? (isDifference ? proven.ledger : Ledger.EMPTY)).withRows(rows);
    // Hashing each part spreads the work.
    const hash = ledger.hash(crypto);
    incoming.ledger = ledger;
    incoming.deadline = this.#host.now() + PART_MS;
    if (!isLast) return "more";
    if (hash !== (proven.certificate?.checkpoint ?? proven.era).state) {
      throw new NineError("EPROTO", `A state does not have the hash of checkpoint ${proven.height}`);
    }
    this.#incoming = undefined;
    this.#shunnedUntil.delete(incoming.peer);
    return { ...proven, ledger };
  }

  #fail({ peer }: Incoming, shunMs: number): void {
    this.#shunnedUntil.set(peer, this.#host.now() + shunMs);
    this.#incoming = undefined;
  }
}

function* partsOf(
  sealed: Sealed,
  height: number,
  base: Ledger | undefined,
): Generator<Of<"part">, undefined> {
  const common = {
    kind: "part",
    era: sealed.era.id,
    isDifference: base !== undefined,
    isLast: false,
  } as const;
  const proof = proofAfter(sealed, height);
  while (proof.length >= ITEMS_MAX) yield { ...common, certificates: proof.splice(0, ITEMS_MAX), rows: [] };
  const rows: Row[] = [];
  let length = 0;
  for (const row of sealed.ledger.since(base ?? Ledger.EMPTY)) {
    rows.push(row);
    length += JSON.stringify(row).length;
    if (length < PART_LENGTH) continue;
    yield { ...common, certificates: proof.splice(0), rows: rows.splice(0) };
    length = 0;
  }
  yield { ...common, certificates: proof, rows, isLast: true };
}
