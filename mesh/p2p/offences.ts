import { escapeText } from "../../lib/escape.ts";
import type { Key } from "../member/mod.ts";
import { MUTE_MS, type Offence } from "./messages.ts";

/** How long an offence is shown after its last occurrence. */
export const SHOWN_MS = 5 * 60_000;
/** Of each sort. Strangers can make any number of keys, and must not push out the offences of members. */
const KEPT_MAX = 8;

/** The recent offences of peers, for `lux9 why /mesh`. */
export class Offences {
  readonly #strangers = new Map<string, Noted>();
  readonly #members = new Map<string, Noted>();

  /** Says whether the offence is news: not a repetition, and not one stranger among too many. */
  note(offence: Offence, nowMs: number): boolean {
    const table = offence.kind === "no member" ? this.#strangers : this.#members;
    const id = offence.kind === "no member" ? `${offence.key}` : `${offence.key} ${offence.kind}`;
    for (const [id, { atMs }] of table) if (nowMs - atMs > SHOWN_MS) table.delete(id);
    const before = table.get(id)?.offence;
    const isFull = before === undefined && table.size >= KEPT_MAX;
    table.delete(isFull ? table.keys().next().value! : id);
    table.set(id, { offence, atMs: nowMs });
    if (offence.kind === "no member") return before === undefined && !isFull;
    return before === undefined || (offence.isMuted && !(before.kind !== "no member" && before.isMuted));
  }

  /** A new member often connects a moment before its admission has arrived. That was no offence. */
  forgive(members: ReadonlySet<Key>): void {
    for (const id of this.#strangers.keys()) if (members.has(id)) this.#strangers.delete(id);
  }

  sentences(name: (key: Key) => string, nowMs: number): string[] {
    return [...this.#members.values(), ...this.#strangers.values()]
      .filter(({ atMs }) => nowMs - atMs <= SHOWN_MS)
      .map(({ offence, atMs }) => `${describe(offence, name)} (${ago(nowMs - atMs)})`);
  }
}

interface Noted {
  readonly offence: Offence;
  readonly atMs: number;
}

export function describe(offence: Offence, name: (key: Key) => string): string {
  const who = offence.key === undefined ? "a peer without an Ed25519 key" : name(offence.key);
  if (offence.kind === "no member") {
    return `Refused a libp2p connection of ${who} from ${offence.address}: it is no member`;
  }
  const where = offence.topic === undefined ? "" : ` on the topic ${escapeText(offence.topic)}`;
  const deed = offence.kind === "flood" ? "sent too much gossip" : "forwarded invalid gossip";
  const result = offence.isMuted
    ? `all its gossip is dropped for ${MUTE_MS / 1000} s`
    : `${offence.kind === "flood" ? "the excess" : "it"} was dropped`;
  return `The member ${who} ${deed}${where}: ${result}`;
}

export function ago(ms: number): string {
  return `${Math.round(ms / 1000)} s ago`;
}
