import { count, flag, hexKey, object, oneOf, optional, text } from "./schema.ts";
import type { Ending, Summary } from "../sync/mod.ts";
import { type ErrorKind, NineError } from "../../os/mod.ts";
import type { Conflict } from "../directories/mod.ts";

/**
 * When file contents are fetched: with the records that refer to them, or when they are read. Contents that a
 * merge may need are always fetched at once.
 */
export const CONTENTS = ["whole", "on-demand"] as const;
export type ContentsChoice = typeof CONTENTS[number];

const KINDS = ["sync", "conflicts", "clone", "state", "rejoin", "fetch", "choose"] as const;

/**
 * The request in an exchange's first frame. It comes from the carrier: the client that relays frames between
 * the two replicas.
 */
export type ExchangeRequest = {
  /**
   * The kind of exchange:
   *
   * - `sync` runs an anti-entropy session.
   * - `conflicts` only lists this replica's conflicts.
   * - `clone` admits a new replica and sends it everything.
   * - `rejoin` merges the state of a peer, which is asked for `state`.
   * - `fetch`, on both sides, stays open and serves on-demand reads in both directions.
   * - `choose` only sets this replica's `contents`.
   */
  do: typeof KINDS[number];
  /** Also list the conflicts that only their names identify, which takes a scan of all names. */
  all: boolean;
  /** The new replica's public key, in hexadecimal. */
  key?: string;
  /** This replica's display name. */
  name: string;
  /**
   * The member that holds the other replica, as 64 hexadecimal digits, if the connection has authenticated
   * it.
   */
  peer?: string;
  /** Only report how much there is to send and to receive. */
  isDry: boolean;
  /** First turn pending writes to open files into versions, so that the exchange includes them. */
  settles: boolean;
  /** Scan for damaged chunks, and request them from the peer. */
  heals: boolean;
  /** Send this replica's statement only, and none of the others'. */
  isBrief?: boolean;
  /** Large contents may follow their records, in later sessions. */
  yields?: boolean;
  /** The other side is a vault: it reads whole packs, and is asked after the replicas. */
  isVault?: boolean;
  /** For a restore: each change of the other side enters history by itself, under the time at which it was made. */
  replays?: boolean;
  /** The choice for this replica from now on, or for the clone. Unchanged if not given. */
  contents?: ContentsChoice;
  /** With `choose`: evict the contents of files that have not changed since this transaction. */
  evictsUpTo?: number;
  /** With `rejoin`, if the state is a vault's. */
  vault?: VaultRejoin;
};

/** A vault makes no statements, so the carrier supplies the facts that a rolled-back replica needs to recover. */
export interface VaultRejoin {
  /** The number of this replica's last record that the vault had at their last exchange, or 0. */
  readonly confirmed: number;
  /** That record's hash, in hexadecimal. */
  readonly hash?: string;
  /** The vault has a head that this node wrote and has forgotten. */
  readonly isRolledBack: boolean;
  /** A session could not resolve a fork of this replica's author, so the replica yields its branch. */
  readonly yieldsFork: boolean;
}

/** The failure of a rejoin that no further step can help. */
export const UNMERGEABLE_ROLLBACK: string =
  "This volume was rolled back, and no longer has the records to tell its changes from those in the vault, so nothing was merged. " +
  "Get the vault's files with lux9 vault restore VOLUME VAULT --to FOLDER, and copy those that you need into the volume. " +
  "Then add another vault with lux9 vault add, and remove this one with lux9 vault rm";

/** Like `UNMERGEABLE_ROLLBACK`, between two replicas. */
export const UNMERGEABLE_FORK: string =
  "A machine was rolled back or copied, and the copies no longer have the records to tell its two histories apart, so nothing was merged. " +
  "On that machine, save the volume's files in a folder. Then run lux9 unsubscribe VOLUME --drop --yes and lux9 subscribe VOLUME there " +
  "(without a mesh, clone the volume anew), and copy the files that you changed back into the volume";

const request = object<ExchangeRequest>({
  do: oneOf(KINDS),
  all: optional(flag, false),
  key: optional(hexKey),
  name: optional(text(80), ""),
  peer: optional(hexKey),
  isDry: optional(flag, false),
  settles: optional(flag, false),
  heals: optional(flag, false),
  isBrief: optional(flag),
  yields: optional(flag),
  isVault: optional(flag),
  replays: optional(flag),
  contents: optional(oneOf(CONTENTS)),
  evictsUpTo: optional(count),
  vault: optional(
    object<VaultRejoin>({ confirmed: count, hash: optional(hexKey), isRolledBack: flag, yieldsFork: flag }),
  ),
});

/**
 * The carrier's next step. `again`: this replica has taken a new author, and another session continues
 * from there. `rejoin`: this replica lacks pruned records and must merge the peer's state, with `{do:
 * "rejoin"}` here and `{do: "state"}` there.
 */
export type Next = "again" | "rejoin";

/** An exchange's reports to its carrier. */
export type ExchangeEvent =
  /** Still running. A state transfer reports its bytes so far. */
  | { readonly progress: Summary | { readonly bytes: number } }
  | {
    readonly peer: string | undefined;
    readonly ended: Ending | undefined;
    readonly summary: Summary;
    /** The paths of up to a thousand texts that the session merged here. */
    readonly merged?: readonly string[];
    /** The next step, regardless of the other side's report. */
    readonly next?: Next;
  }
  | { readonly peer: string | undefined; readonly dry: Summary }
  /** A part of the list of conflicts. More follow until the exchange ends. */
  | { readonly conflicts: readonly Conflict[] }
  /** A clone was sent completely, in this many bytes. */
  | { readonly cloned: { readonly bytes: number } }
  /** This replica's state was sent to a rejoining peer. */
  | { readonly stated: { readonly bytes: number } }
  /** The peer's state was merged: the bytes received, and the number of contents that neither side has. */
  | { readonly rejoined: { readonly bytes: number; readonly absent: number } }
  | { readonly chosen: ContentsChoice }
  | { readonly failed: string; readonly errorKind?: ErrorKind };

/**
 * The next step for two replicas whose session ended unfinished: another session, or a rejoin of one of them.
 */
export type Step = "again" | "own rejoins" | "other rejoins";

/** Undefined if they are done, or if no step would help. */
export function nextStep(own: ExchangeEvent | undefined, other: ExchangeEvent | undefined): Step | undefined {
  const [mine, theirs] = [own, other].map((event) =>
    event !== undefined && "ended" in event ? event : undefined
  );
  if (mine?.next === "rejoin") return "own rejoins";
  if (theirs?.next === "rejoin") return "other rejoins";
  if (mine?.next === "again" || theirs?.next === "again") return "again";
  // Neither journal reaches back further than the other. The rejoin resolves the fork, or says what to do.
  if (mine?.ended?.kind === "fork" && !mine.ended.isExact) return "own rejoins";
  // Each side may have found that the other lacks pruned records. What this side lacks is then handled in the
  // next round.
  if (mine?.ended?.kind === "gone") return "other rejoins";
  return theirs?.ended?.kind === "gone" ? "own rejoins" : undefined;
}

const REQUEST_BYTES_MAX = 1024;

/** Throws EINVAL for an invalid request. */
export function parseExchangeRequest(payload: Uint8Array): ExchangeRequest {
  const isShort = payload.byteLength <= REQUEST_BYTES_MAX;
  try {
    return request(isShort ? JSON.parse(new TextDecoder().decode(payload)) : undefined, "request");
  } catch (thrown) {
    throw new NineError(
      "EINVAL",
      `An exchange must begin with a request, as {"do":"sync"}: ${(thrown as Error).message}`,
    );
  }
}
