import type { Block, Ref, Signer } from "../dag/mod.ts";
import type { Certificate, Vote } from "../finality/mod.ts";
import type { Ledger, Refusal, Row, Rules, Support } from "../ledger/mod.ts";
import type { Announcement, Message } from "./messages.ts";

/** Where a chain of checkpoints starts. The membership log vouches for it. */
export interface Era {
  readonly id: string;
  readonly number: number;
  readonly height: number;
  /** The hash of its first state. */
  readonly state: string;
  readonly voter: string;
}

/** A replica's environment. */
export interface Host {
  readonly rules: Rules;
  readonly identity: Signer;
  /** The id of the mesh, and of era 0. */
  readonly mesh: string;
  readonly founder: string;
  /** A steady clock, ms. */
  now(): number;
  newId(): string;
  newSecret(): string;
  signerOf(secret: string): Signer;

  // The rest is what the node's own membership log says now.
  /** Undefined in era 0. */
  era(): Era | undefined;
  standing(member: string): "member" | "removed" | undefined;
  isAlone(): boolean;
  /** The operations that the ledger lacks, if they change its members; in groups that fit a block. */
  operationsFor(ledger: Ledger): string[][];
}

/** The key that signs votes and blocks. It lives and dies with the journal. */
export interface KeyEntry {
  readonly kind: "key";
  readonly secret: string;
  /** The node began the era, so its identity has signed no vote in it that the journal lacks. */
  readonly beganEra: boolean;
  readonly last?: Ref | undefined;
}

/** An entry of the journal. */
export type Entry =
  | KeyEntry
  | { readonly kind: "era"; readonly era: Era }
  | { readonly kind: "rows"; readonly rows: readonly Row[] }
  /** The rows so far are the state of the last certificate. `at` is the time that the node has run in all, ms. */
  | { readonly kind: "sealed"; readonly certificates: readonly Certificate[]; readonly at: number }
  | { readonly kind: "due"; readonly due: readonly (readonly [string, number])[] }
  | { readonly kind: "block"; readonly block: Block; readonly account: string }
  | { readonly kind: "votes"; readonly votes: readonly Vote[] }
  | { readonly kind: "support"; readonly member: string; readonly support: Support }
  /** Never written: the reader adds it to a journal that is a copy, or damaged. */
  | { readonly kind: "forgotten" };

/** A change of this node that is final now. */
export interface Settled {
  readonly change: string;
  readonly refusal: Refusal | undefined;
}

/** `write` must be on disk before anything is sent or answered. */
export interface Output {
  write: Entry[];
  /** `write` takes the place of the whole journal. */
  replaces: boolean;
  /** Read it only when sending: until the next `drain`, the messages to a peer that is lost are taken out. */
  readonly send: [peer: string, message: Message][];
  /** For gossip. Each has one item. */
  readonly publish: Announcement[];
  readonly settled: Settled[];
  /** For the log. */
  readonly troubles: string[];
  /** When to drain again without news, by the host's clock. Undefined at rest. */
  wake: number | undefined;
}

/** A block as `lux9 mesh dag` shows it. */
export interface DrawnBlock {
  readonly id: string;
  readonly author: string;
  readonly number: number;
  readonly parents: readonly string[];
  readonly colour: "blue" | "red";
  /** Of the checkpoint that covers it; absent while it is provisional. */
  readonly height?: number | undefined;
  readonly changes: number;
}
