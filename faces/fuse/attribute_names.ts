import type { FileServer } from "../../9p/mod.ts";
import { UNINTERRUPTED } from "./kernel/request.ts";
import { Slots } from "../../lib/async/slots.ts";

/** As long as the kernel keeps the other attributes of a distant file. */
const FRESH_MS = 1000;
const ASKING_MAX = 128;

interface Asked {
  readonly changes: number;
  /** Undefined if the request failed. */
  readonly names: Promise<readonly string[] | undefined>;
  untilMs: number;
}

/**
 * The names of distant files' extended attributes, asked for with a listing. `ls -l` looks for a security label and an access
 * list of each file, which would be two round trips a file, one after the other.
 */
export class AttributeNames {
  readonly #asked = new WeakMap<object, Asked>();
  readonly #slots = new Slots(ASKING_MAX);

  constructor(readonly server: FileServer<object>, readonly cache: { readonly changes: number }) {}

  ask(node: object): void {
    const asked = { changes: this.cache.changes, names: this.#list(node), untilMs: Infinity };
    asked.names.then(() => asked.untilMs = performance.now() + FRESH_MS);
    this.#asked.set(node, asked);
  }

  /** Undefined unless they are fresh, and nothing has changed through this mount since. */
  of(node: object): Asked["names"] | undefined {
    const asked = this.#asked.get(node);
    return asked?.changes === this.cache.changes && performance.now() < asked.untilMs
      ? asked.names
      : undefined;
  }

  async #list(node: object): Asked["names"] {
    const release = await this.#slots.take();
    return await Promise.try(() => this.server.listxattr!(node, UNINTERRUPTED)).catch(() => undefined)
      .finally(release);
  }
}
