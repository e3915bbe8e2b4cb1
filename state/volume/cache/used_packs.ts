import { Packs } from "../../chunks/mod.ts";
import { realDisk } from "../../disk/mod.ts";
import { PACKS } from "../../guard/mod.ts";

/** The packs as clients read them, with the time of each one's last use. */
export class UsedPacks extends Packs {
  readonly #usedMs = new Map<number, number>();
  readonly #file: string;

  constructor(readonly volume: string) {
    super(realDisk(volume), PACKS);
    this.#file = `${volume}/used.json`;
  }

  override read(pack: number, offset: number, into: Uint8Array): void {
    this.#usedMs.set(pack, Date.now());
    super.read(pack, offset, into);
  }

  /** All packs, least recently used first. One that was never read counts from its last write. Saves the times. */
  async byLastUse(): Promise<number[]> {
    // The times only order evictions, so a lost file does no harm.
    const saved = await Deno.readTextFile(this.#file).then((text) =>
      new Map<number, number>(JSON.parse(text))
    ).catch(() => undefined);
    const packs = this.list();
    const times = new Map<number, number>();
    for (const pack of packs) {
      const writtenMs = () =>
        Deno.stat(`${this.volume}/${this.path(pack)}`).then(({ mtime }) => Number(mtime), () => 0);
      times.set(pack, Math.max(this.#usedMs.get(pack) ?? 0, Number(saved?.get(pack)) || await writtenMs()));
    }
    for (const pack of this.#usedMs.keys()) {
      if (!times.has(pack) && pack < packs.at(-1)!) this.#usedMs.delete(pack);
    }
    // The last pack still grows.
    await Deno.writeTextFile(this.#file, JSON.stringify([...times].slice(0, -1))).catch(() => {});
    return packs.sort((a, b) => times.get(a)! - times.get(b)!);
  }
}
