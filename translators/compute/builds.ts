import type { RequestContext } from "../../9p/mod.ts";
import { hashOfParts } from "./key.ts";

/** While a build goes on watching, results that depend on the date are made again in each such period. */
const PERIOD_MS = 3_600_000;

/** One pass of `lux9 compute`. */
export interface Build {
  /** The date that all its runs see, in ms since 1970. */
  readonly dateMs: number;
  /** Becomes part of the keys of results that have asked for the date or for secure bytes, so that no other request finds them. */
  readonly id: string;
}

/** The builds that are under way, by the connections of their commands. Without them, a build with a time stamp would never settle. */
export class Builds {
  readonly #bySession = new WeakMap<object, Build & { readonly nonce: string }>();

  beginPass({ session }: RequestContext, dateMs = Date.now()): void {
    if (!session) return;
    const nonce = this.#bySession.get(session)?.nonce ?? crypto.randomUUID();
    this.#bySession.set(session, { dateMs, nonce, id: `${nonce} ${Math.floor(dateMs / PERIOD_MS)}` });
  }

  of({ session }: Pick<RequestContext, "session">): Build | undefined {
    return session && this.#bySession.get(session);
  }
}

export function keyInBuild(key: string, { id }: Build): string {
  return hashOfParts([key, id]);
}
