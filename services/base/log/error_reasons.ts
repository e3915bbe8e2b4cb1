import { type ErrorReport, NineError, type Principal, type RequestContext } from "../../../9p/mod.ts";

/** `user.lux9.reason.N` of `/log/errors` is the reason behind the Nth error reply of the session that asks. */
const REASON_XATTR = /^user\.lux9\.reason\.(\d{1,15})$/;
/** Limit for all reasons together, in characters. */
const LENGTH_MAX = 256 * 1024;
/** A reason's overhead besides its text. */
const ENTRY_LENGTH = 64;

/** The reasons of the last error replies. The lines of `/log/errors` cannot tell requests apart that fail at the same time. */
export class ErrorReasons {
  readonly #sessions = new WeakMap<object, number>();
  readonly #kept = new Map<string, { readonly user: Principal; readonly reason: string }>();
  #sessionCount = 0;
  #length = 0;

  add({ reply, user, reason }: ErrorReport): void {
    if (!reply) return;
    if (!this.#sessions.has(reply.session)) this.#sessions.set(reply.session, ++this.#sessionCount);
    this.#kept.set(`${this.#sessions.get(reply.session)} ${reply.number}`, { user: user.name, reason });
    this.#length += ENTRY_LENGTH + reason.length;
    if (this.#length <= LENGTH_MAX) return;
    for (const [key, old] of this.#kept) {
      if (this.#length <= LENGTH_MAX * 0.75) break;
      this.#kept.delete(key);
      this.#length -= ENTRY_LENGTH + old.reason.length;
    }
  }

  /** Undefined for any other attribute. ENODATA where the reason is not kept. */
  attribute(name: string, { session, user }: RequestContext): Uint8Array | undefined {
    const [, number] = REASON_XATTR.exec(name) ?? [];
    if (number === undefined) return undefined;
    const found = session && this.#kept.get(`${this.#sessions.get(session)} ${number}`);
    if (found?.user === user.name) return new TextEncoder().encode(found.reason);
    throw new NineError("ENODATA", `The reason of error ${number} is not kept`);
  }
}
