import { roomAt } from "../../../state/disk/mod.ts";
import type { LockedStore } from "../objects/mod.ts";

const BYTES_MAX = 8 * 1024 ** 3;
/** Of the disk's free space. */
const PART_MAX = 0.25;

/**
 * Keeps the objects that a reader comes back to in a scratch folder, still sealed. A program that copies from a mount reads files
 * in its own order, and so returns to more packs than the memory holds. An object is kept from its second fetch on, so one pass
 * through a vault writes nothing here, and any other order fetches each object at most twice.
 */
export class KeptObjects {
  readonly #fetched = new Set<string>();
  /** Least recently used first. Only an object that has proved sound is served from here. */
  readonly #kept = new Map<string, { readonly bytes: number; isSound: boolean }>();
  #folder: Promise<string> | undefined;
  #bytes = 0;

  constructor(readonly store: Pick<LockedStore, "get">, readonly scratch: () => Promise<string>) {}

  async get(name: string): Promise<Uint8Array | undefined> {
    const kept = this.#kept.get(name);
    if (kept?.isSound) {
      this.#kept.delete(name);
      this.#kept.set(name, kept);
      // It has to prove itself again, since this disk can fail too.
      kept.isSound = false;
      const sealed = await Deno.readFile(`${await this.#folder}/${name}`).catch(() => undefined);
      if (sealed) return sealed;
    }
    const sealed = await this.store.get(name);
    // A full disk only costs further fetches.
    if (sealed && this.#fetched.has(name)) await this.#keep(name, sealed).catch(() => this.#forget(name));
    this.#fetched.add(name);
    return sealed;
  }

  noteSound(name: string): void {
    const kept = this.#kept.get(name);
    if (kept) kept.isSound = true;
  }

  async #keep(name: string, sealed: Uint8Array): Promise<void> {
    const folder = await (this.#folder ??= this.scratch());
    const bytesMax = Math.min(BYTES_MAX, (roomAt(folder).free + this.#bytes) * PART_MAX);
    this.#forget(name);
    for (const oldest of this.#kept.keys()) {
      if (this.#bytes + sealed.length <= bytesMax) break;
      this.#forget(oldest);
      await Deno.remove(`${folder}/${oldest}`);
    }
    if (sealed.length > bytesMax) return;
    this.#kept.set(name, { bytes: sealed.length, isSound: false });
    this.#bytes += sealed.length;
    await Deno.writeFile(`${folder}/${name}`, sealed);
  }

  #forget(name: string): void {
    this.#bytes -= this.#kept.get(name)?.bytes ?? 0;
    this.#kept.delete(name);
  }
}
