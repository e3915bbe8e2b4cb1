import type { Crypto } from "../dag/mod.ts";
import type { ErrnoName } from "../../../os/mod.ts";
import type { Voter } from "../finality/mod.ts";
import type { Role } from "../../membership/mod.ts";
import { difference, EMPTY, get, hashOf, itemsOf, set, type Trie } from "./trie.ts";

export interface File {
  /** Base64. A directory has none. */
  readonly data?: string;
  readonly mode: number;
  /** By the writer's clock, ms since 1970. It is shown, and decides nothing. */
  readonly time: number;
  /** The id of the change that wrote it, which is the same in every order. */
  readonly stamp: string;
  /** Counts the writes of the whole tree, so a name never has a version twice. */
  readonly version: number;
  readonly height: number;
  readonly by: string;
}

/** A lock (`lock/NAME`) or the claim of a job (`once/NAME`). */
export interface Lease {
  /** The id of the change that took it. */
  readonly holder: string;
  readonly by: string;
  readonly fence: number;
  /** Only a claim is kept after it has ended or was lost. */
  readonly state: "held" | "ended" | "lost";
  /** The exit code of a job that has ended. */
  readonly code?: number;
  /** Counts renewals and changes of state. */
  readonly renewal: number;
  readonly ttlMs: number;
  readonly keepMs: number;
  /** The voters that say that this renewal has run out. */
  readonly expiredBy: readonly string[];
}

export interface Member {
  readonly name: string;
  readonly role: Role | "removed";
}

export interface Refusal {
  readonly code: ErrnoName;
  readonly reason: string;
}

/** How far checkpoints have covered the blocks of one key. */
export interface Chain {
  readonly author: string;
  /** The highest number. */
  readonly sealed: number;
  /** Number and id of the last block that was applied. */
  readonly applied: number;
  readonly id: string;
  /** The key has signed two things that exclude each other. Its blocks count no more. */
  readonly hasLied: boolean;
  /** Kept until the author has seen them, because it may get this state without the blocks. */
  readonly refused: readonly (Refusal & { readonly number: number; readonly change: string })[];
}

interface Tables {
  /** By path, without a slash at either end. */
  files: File;
  /** How many names a directory has. */
  children: number;
  leases: Lease;
  members: Member;
  /** The membership log as base64, by position. */
  operations: string;
  /** One row, with the empty key. */
  voters: readonly Voter[];
  /** The height at which an admin asked a member to vote. */
  nominees: number;
  chains: Chain;
  /** `version`, `bytes`, `fence`, for each member its keys, and for an era its rule set. */
  counters: number;
}

type Table = keyof Tables;
const INDEX: Readonly<Record<Table, number>> = {
  files: 0,
  children: 1,
  leases: 2,
  members: 3,
  operations: 4,
  voters: 5,
  nominees: 6,
  chains: 7,
  counters: 8,
};

/** A row as it is stored and sent. A null value removes it. */
export type Row = readonly [table: Table, key: string, value: unknown];

/** One version of the state. It is immutable, and versions share what they have in common. */
export class Ledger {
  static readonly TABLES = Object.keys(INDEX) as Table[];
  static readonly EMPTY: Ledger = new Ledger(Ledger.TABLES.map(() => EMPTY));
  readonly #tries: readonly Trie[];
  #hash: string | undefined;

  private constructor(tries: readonly Trie[]) {
    this.#tries = tries;
  }

  get voters(): readonly Voter[] {
    return this.get("voters", "")!;
  }

  get<T extends Table>(table: T, key: string): Tables[T] | undefined {
    return get(this.#tries[INDEX[table]], key) as Tables[T] | undefined;
  }

  with<T extends Table>(table: T, key: string, value: Tables[T] | undefined): Ledger {
    const at = INDEX[table];
    return new Ledger(this.#tries.with(at, set(this.#tries[at], key, value)));
  }

  size(table: Table): number {
    return this.#tries[INDEX[table]].size;
  }

  all<T extends Table>(table: T): [string, Tables[T]][] {
    return itemsOf(this.#tries[INDEX[table]]).map(({ key, value }) => [key, value as Tables[T]]);
  }

  count(table: "counters" | "children", key: string): number {
    return this.get(table, key) ?? 0;
  }

  plus(table: "counters" | "children", key: string, amount: number): Ledger {
    return amount === 0 ? this : this.with(table, key, this.count(table, key) + amount || undefined);
  }

  nameOf(member: string): string {
    return this.get("members", member)?.name ?? member.slice(0, 8);
  }

  hash(crypto: Crypto): string {
    return this.#hash ??= crypto.hash(`ledger ${this.#tries.map((trie) => hashOf(trie, crypto)).join(" ")}`);
  }

  /** The rows that make this version of another one. */
  since(earlier: Ledger, tables: readonly Table[] = Ledger.TABLES): Row[] {
    const rows: Row[] = [];
    for (const table of tables) {
      const at = INDEX[table];
      difference(earlier.#tries[at], this.#tries[at], (key, value) => rows.push([table, key, value ?? null]));
    }
    return rows;
  }

  /** Rows of a peer can hold anything: compare the hash before reading the result. */
  withRows(rows: readonly Row[]): Ledger {
    const tries = [...this.#tries];
    for (const [table, key, value] of rows) {
      tries[INDEX[table]] = set(tries[INDEX[table]], key, value ?? undefined);
    }
    return new Ledger(tries);
  }
}
