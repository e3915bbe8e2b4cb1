import { unpackRecord, verifySignature } from "../record/mod.ts";
import { type Author, compareBytes, Malformed } from "../tree/mod.ts";
import { ForkSearch } from "./fork_search.ts";
import type { Hello, Probe, Records } from "./protocol/messages.ts";
import type { SyncStore } from "./protocol/sync_store.ts";
import { type Head, numbersOf, type Vector, vectorOf } from "./protocol/vector.ts";

/**
 * Two replicas wrote different records as one author, from `number` on or, unless `isExact`, from an earlier
 * one. `isProven` says that a signed record of each branch was seen.
 */
export interface Fork {
  readonly author: Author;
  readonly number: number;
  readonly isExact: boolean;
  readonly isProven: boolean;
}

/** The peer's hello and this replica's version vector. */
interface Hellos {
  readonly peer: Hello;
  readonly own: Vector;
}

/** Detects a fork, and exchanges probes with the peer until both know where it begins. */
export class Forks {
  readonly #store: SyncStore;
  readonly #say: (message: Probe | Records) => void;
  #search: ForkSearch | undefined;
  /** Both sides know where the fork begins, and the peer has yet to send its record of that number. */
  #awaitsProof = false;

  constructor(store: SyncStore, say: (message: Probe | Records) => void) {
    this.#store = store;
    this.#say = say;
  }

  /** Whether a search is in progress. */
  get isOpen(): boolean {
    return this.#search !== undefined;
  }

  get awaitsProof(): boolean {
    return this.#awaitsProof;
  }

  /** Which chain has the lower hash at the fork; undefined while that is unknown. */
  get lower(): "mine" | "theirs" | undefined {
    return this.#search?.lower;
  }

  /** Whether the search found that the fork begins at this record. */
  isExactAt(number: number): boolean {
    return this.#search?.isExact === true && this.#search.number === number;
  }

  /**
   * Looks for an author whose chain differs between the two sides, preferring their own authors. Returns
   * undefined if there is none, and `asked` if the peer must answer first.
   */
  find({ peer, own }: Hellos): Fork | "asked" | undefined {
    const { author } = this.#store.self;
    const differs = ({ number, hash }: Head, each: Author) => {
      const known = this.#store.hashOf(each, number);
      return known !== undefined && compareBytes(known, hash) !== 0;
    };
    const forked = [...peer.vector].filter(([each, head]) => differs(head, each)).map(([each]) => each)
      .sort();
    const first = [author, peer.author].find((each) => forked.includes(each)) ?? forked[0];
    if (first !== undefined) {
      const { number } = peer.vector.get(first) as Head;
      this.#search = new ForkSearch(first, number, (each, at) => this.#store.hashOf(each, at));
      this.#say(this.#search.probe());
      return "asked";
    }
    if (peer.author !== author) return undefined;
    const [mine, theirs] = [own, peer.vector].map((vector) => vector.get(author)?.number ?? 0);
    // Only the peer can tell whether its longer chain extends this one, and it will say so.
    if (mine < theirs) return "asked";
    return { author, number: Math.min(mine, theirs) + 1, isExact: true, isProven: false };
  }

  /** Answers a probe. Returns the fork if the search cannot be narrowed further. */
  probed(probe: Probe, hellos: Hellos): Fork | undefined {
    // The peer's first samples may all be pruned here, while this side's samples can still narrow the search.
    const hasProbed = this.#search !== undefined;
    const search = this.#search ??= this.#searchFor(probe.author, hellos);
    if (probe.author !== search.author) throw new Malformed("It searches for two forks at once");
    const isNarrower = search.narrow(probe);
    // If both sides began a search at once, a late probe needs no answer.
    if (this.#awaitsProof) return undefined;
    // Answer even at the end, so that both sides know both hashes.
    this.#say(search.probe());
    if (search.isExact) {
      this.#awaitsProof = true;
      this.#say(this.#proofOf(search));
    } else if (!isNarrower && hasProbed) {
      return { author: search.author, number: search.number, isExact: false, isProven: false };
    }
    return undefined;
  }

  /** Checks the peer's record at the fork. A peer that made up a hash has no signed record for it. */
  checkProof({ records }: Records): Fork {
    const search = this.#search as ForkSearch;
    const signed = records.length > 0 ? unpackRecord(records[0]) : undefined;
    const key = this.#store.authors().get(search.author)?.key;
    const isProven = signed !== undefined && key !== undefined &&
      verifySignature(key, signed.hash, signed.signature) && search.prove(signed);
    return { author: search.author, number: search.number, isExact: true, isProven };
  }

  #searchFor(author: Author, { own, peer }: Hellos): ForkSearch {
    const heads = [own, peer.vector].map((vector) => vector.get(author)?.number ?? 0);
    const number = Math.min(...heads);
    if (number === 0) {
      throw new Malformed(`It searches for a fork of ${author}, of which one side has no records`);
    }
    return new ForkSearch(author, number, (each, at) => this.#store.hashOf(each, at));
  }

  /** This replica's record at the fork, or an empty message if it was pruned. */
  #proofOf({ author, number }: ForkSearch): Records {
    const after = numbersOf(vectorOf(this.#store.authors())).set(author, number - 1);
    const { records } = this.#store.records(after, 0, 1);
    const own = records.filter((each) => each.author === author && each.number === number);
    return { kind: "records", records: own.map(({ bytes }) => bytes), isLast: true };
  }
}
