import { escapeText } from "../../../lib/text/escape.ts";
import { MUTE_MS, type Offence } from "./messages.ts";

/** An offence that goes on is reported again after this long. */
export const REPEAT_MS = 5 * 60_000;
/** The most strangers that are reported within `REPEAT_MS`. Anybody can make any number of keys. */
const STRANGERS_MAX = 8;

/** Keeps the offences of peers from flooding the log. */
export class Offences {
  /** When each was reported. */
  readonly #strangers = new Map<string, number>();
  readonly #members = new Map<string, number>();

  /** The sentence to report, unless the offence is a repetition, or comes from one stranger among too many. */
  note(offence: Offence, nowMs: number): string | undefined {
    const isStranger = offence.kind === "no member";
    const table = isStranger ? this.#strangers : this.#members;
    const id = isStranger ? `${offence.key}` : `${offence.key} ${offence.kind} ${offence.isMuted}`;
    for (const [id, atMs] of table) if (nowMs - atMs > REPEAT_MS) table.delete(id);
    if (table.has(id) || (isStranger && table.size >= STRANGERS_MAX)) return undefined;
    table.set(id, nowMs);
    return describe(offence);
  }

  /** A new member often connects a moment before its admission has arrived. If it is removed later, that is news again. */
  forgive(members: ReadonlySet<string>): void {
    for (const id of this.#strangers.keys()) if (members.has(id)) this.#strangers.delete(id);
  }
}

/** The report names the key. */
function describe(offence: Offence): string {
  if (offence.kind === "no member") {
    return `Refused a libp2p connection from ${offence.address}: it is no member`;
  }
  const where = offence.topic === undefined ? "" : ` on the topic ${escapeText(offence.topic)}`;
  const deed = offence.kind === "flood" ? "sent too much gossip" : "forwarded invalid gossip";
  const result = offence.isMuted
    ? `all its gossip is dropped for ${MUTE_MS / 1000} s. If this goes on, see lux9 mesh revoke`
    : `${offence.kind === "flood" ? "the excess" : "that"} was dropped`;
  return `It ${deed}${where}: ${result}`;
}
