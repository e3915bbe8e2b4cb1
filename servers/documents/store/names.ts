import { reasonOf } from "lux9";
import { Serial } from "../../../lib/async/serial.ts";
import { isId } from "../merge/mod.ts";
import type { Catalog } from "./catalog.ts";
import type { Store } from "./store.ts";

/** Whether a document may have this name. */
export function isDocumentName(name: string): boolean {
  return /^[^./][^/]*\.json(\.conflict-[\w-]+)?$/.test(name);
}

export function idInName(name: string): string | undefined {
  const id = name.slice(0, -".json".length);
  return isId(id) ? id : undefined;
}

/** The names of a store's documents, with a copy in the catalog. */
export class Names {
  /** A name could not be read, so the catalog is incomplete until the next full refresh. */
  hasFailed = false;
  readonly #turns = new Serial();
  #refreshing = 0;

  constructor(readonly store: Store, readonly catalog: Catalog) {}

  /** Resolves when the catalog has the names that are known to have changed. */
  get settled(): Promise<unknown> {
    return this.#turns.idle;
  }

  /** A document with a name has no file under its id, since that would get around a policy on the name. */
  async idOf(name: string): Promise<string | undefined> {
    if (!isDocumentName(name)) return undefined;
    const id = idInName(name);
    if (id) return await this.of(id) === name ? id : undefined;
    return this.#refreshing > 0 || this.hasFailed ? this.store.idOf(name) : this.catalog.idOf(name);
  }

  async of(id: string): Promise<string> {
    await this.settled;
    return this.catalog.nameOf(id) ?? `${id}.json`;
  }

  /** Without an id, removes the name. */
  set(name: string, id: string | undefined): Promise<void> {
    return this.#turns.run(async () => {
      await (id ? this.store.setName(name, id) : this.store.removeName(name));
      this.catalog.setName(name, id);
    });
  }

  /** Reads one name from the store again, or all. */
  refresh(name?: string): Promise<void> {
    const fail = (thrown: unknown) => {
      this.hasFailed = true;
      console.error(`Not all names were read. ${reasonOf(thrown)}`);
    };
    const read = async (one: string) => {
      if (!isDocumentName(one)) return;
      const id = await this.store.idOf(one).catch((thrown) => {
        fail(thrown);
        return this.catalog.idOf(one);
      });
      this.catalog.setName(one, id);
    };
    const readAll = async () => {
      this.hasFailed = false;
      for await (const one of this.store.names()) await read(one);
    };
    this.#refreshing++;
    return this.#turns.run(() => name ? read(name) : this.catalog.replaceNames(readAll)).catch(fail)
      .finally(() => this.#refreshing--);
  }
}
