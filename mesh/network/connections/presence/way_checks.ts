import { mapConcurrently } from "../../../../lib/async/slots.ts";
import type { Contact } from "./contact.ts";
import type { Key } from "../types.ts";
import { slowdown } from "../../../../lib/time/slowdown.ts";

const AT_ONCE = 8;
/** A member that took no direct stream is tried again after this long. */
const AGAIN_MS = 60_000;

/**
 * Finds out, when somebody asks, whether members that are only known through others can be reached directly. So too for members
 * that last came through a relay, as a slow direct dial is enough for that.
 */
export class WayChecks {
  readonly #triedAt = new WeakMap<Contact, number>();
  #running: Promise<void> | undefined;

  /** `probe` records its success in the member's contact. */
  constructor(readonly contacts: ReadonlyMap<Key, Contact>, readonly probe: (key: Key) => Promise<void>) {}

  run(): Promise<void> {
    return this.#running ??= this.#checkAll().finally(() => this.#running = undefined);
  }

  async #checkAll(): Promise<void> {
    // The link of a neighbour looks for a direct route by itself.
    const isInDoubt = ({ route, isWanted }: Contact) => !route || (route.way === "relayed" && !isWanted);
    const isDue = (contact: Contact) =>
      contact.isThere && isInDoubt(contact) &&
      performance.now() - (this.#triedAt.get(contact) ?? -Infinity) > AGAIN_MS;
    const due = [...this.contacts.values()].filter(isDue);
    // Each look at an overloaded mesh would cost a handshake with every member.
    if (due.length > AT_ONCE && slowdown.factor >= 2) return;
    await mapConcurrently(due.reverse(), AT_ONCE, async (contact) => {
      await this.probe(contact.key).catch(() => this.#triedAt.set(contact, performance.now()));
    });
  }
}
