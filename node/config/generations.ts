import { join } from "node:path";
import { z } from "zod";
import { ignoreErrnoSync, isPresent, NineError, replaceFile } from "../../os/mod.ts";
import { readConfigFile } from "./schema/config_file.ts";
import { listDirectory } from "../../os/libc/mod.ts";

/** How many generations are kept. */
export const GENERATIONS_MAX = 50;

const number = z.number().int().positive();
const generation = z.object({
  number,
  time: z.string(),
  /** The command that made it, or how else it came about. */
  reason: z.string(),
  /** Where `lux9 rollback` goes from here. A rollback inherits it, so that the next one goes further back. */
  parent: number.optional(),
});
const index = z.object({
  generations: z.array(generation),
  current: number.optional(),
  /** While this is set, `back` is the generation that the node starts with. */
  trial: z.object({ back: number, until: z.string() }).optional(),
});

export type Generation = Readonly<z.infer<typeof generation>>;
export type GenerationIndex = Readonly<z.infer<typeof index>>;

/** The earlier texts of `lux9.yaml`: `generations/N.yaml` and `generations/index.json` in a home. Changes last once saved. */
export class Generations {
  readonly #folder: string;
  readonly #unsaved = new Map<number, string | Uint8Array>();
  index: GenerationIndex;
  /** A trial that has gone back while `lux9.yaml` still has its text. It stays on disk, so that a restart goes back too. */
  endedTrial: GenerationIndex["trial"];

  constructor(home: string) {
    this.#folder = join(home, "generations");
    // An index that is intact but unreadable must not be replaced: it may hold the way back of a trial.
    const file = join(this.#folder, "index.json");
    const text = ignoreErrnoSync(["ENOENT", "ENOTDIR", "EIO"], () => Deno.readTextFileSync(file));
    try {
      this.index = index.parse(JSON.parse(text ?? ""));
    } catch {
      // A damaged index must not keep a node from starting, and the texts beside it stay usable.
      const generations = this.#stored().map((number) => ({ number, time: "", reason: "unknown" }));
      this.index = { generations };
    }
  }

  fileOf(number: number): string {
    return join(this.#folder, `${number}.yaml`);
  }

  find(number: number | undefined): Generation | undefined {
    return this.index.generations.find((one) => one.number === number);
  }

  /** Undefined if it is not kept. */
  contentsOf(number: number | undefined): string | Uint8Array | undefined {
    return this.find(number) && (this.#unsaved.get(number!) ?? readConfigFile(this.fileOf(number!)));
  }

  /** ENOENT if it is not kept. */
  required(number: number): string | Uint8Array {
    const contents = this.contentsOf(number);
    if (contents !== undefined) return contents;
    throw new NineError(
      "ENOENT",
      `There is no generation ${number}: lux9 rollback --list shows those that are kept`,
    );
  }

  /** Returns the new generation's number. */
  add(contents: string | Uint8Array, reason: string, parent: number | undefined): number {
    const number = (this.index.generations.at(-1)?.number ?? 0) + 1;
    const added = { number, time: new Date().toISOString(), reason: reason.slice(0, 200), parent };
    const { generations, current, trial } = this.index;
    const kept = [...generations, added];
    if (kept.length > GENERATIONS_MAX) {
      kept.splice(kept.findIndex((one) => one.number !== current && one.number !== trial?.back), 1);
    }
    this.#unsaved.set(number, contents);
    this.update({ generations: kept });
    return number;
  }

  update(change: Partial<GenerationIndex>): void {
    this.index = { ...this.index, ...change };
  }

  /** Replacing the index is the atomic step: it names only texts that are on disk. */
  async save(): Promise<void> {
    for (const [number, contents] of this.#unsaved) {
      if (this.find(number)) await replaceFile(this.fileOf(number), contents);
      this.#unsaved.delete(number);
    }
    const index = { ...this.index, trial: this.index.trial ?? this.endedTrial };
    await replaceFile(join(this.#folder, "index.json"), `${JSON.stringify(index, null, 2)}\n`);
    for (const number of this.#stored()) if (!this.find(number)) await Deno.remove(this.fileOf(number));
  }

  #stored(): number[] {
    const names = isPresent(this.#folder) ? listDirectory(this.#folder) : [];
    return names.filter((name) => /^[1-9]\d{0,14}\.yaml$/.test(name)).map((name) => parseInt(name))
      .sort((a, b) => a - b);
  }
}
