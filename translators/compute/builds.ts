import type { RequestContext } from "../../9p/mod.ts";
import type { Input } from "./inputs/input.ts";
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

/** A computed input, as a request has found it. */
export interface Examined extends Pick<Input, "mtimeSec" | "readers" | "isUnrepeatable" | "notes"> {
  readonly user: RequestContext["user"];
  /** Of its result in the cache. */
  readonly key: string;
  /** The directories of the recipes with `each` that took part. */
  readonly directories: readonly string[];
}

/** The builds that are under way, by the connections of their commands. Without them, a build with a time stamp would never settle. */
export class Builds {
  readonly #bySession = new WeakMap<object, Build & { readonly nonce: string }>();
  readonly #examined = new WeakMap<object, Map<unknown, Examined>>();

  /** A pass that repeats an earlier one, to see whether the inputs have changed meanwhile, keeps that one's date. */
  beginPass({ session }: RequestContext, isRepeat = false, dateMs = Date.now()): void {
    if (!session) return;
    this.#examined.set(session, new Map());
    if (isRepeat) return;
    const nonce = this.#bySession.get(session)?.nonce ?? crypto.randomUUID();
    this.#bySession.set(session, { dateMs, nonce, id: `${nonce} ${Math.floor(dateMs / PERIOD_MS)}` });
  }

  of({ session }: Pick<RequestContext, "session">): Build | undefined {
    return session && this.#bySession.get(session);
  }

  /** The computed inputs that the present pass has examined, by their ids. A menu of all pages would else cost each page a look at all. */
  examinedBy({ session }: RequestContext): Map<unknown, Examined> | undefined {
    return session && this.#examined.get(session);
  }
}

export function keyInBuild(key: string, { id }: Build): string {
  return hashOfParts([key, id]);
}
