import { join, relative } from "node:path";
import type { Tree } from "../../../9p/client_only.ts";
import { isWithin, reasonOf } from "../../../os/mod.ts";
import { type FoundOutputs, notesOfDirectory } from "./find_outputs.ts";
import type { Made } from "./make_output.ts";

/** The notes of the recipes with `each` that outputs are made from. Each directory is asked once in a pass. */
export class UpstreamNotes {
  readonly #asked = new Map<string, Promise<string[]>>();

  constructor(readonly tree: Tree, readonly found: FoundOutputs) {}

  async of(path: string, { upstream }: Made): Promise<string[]> {
    if (!upstream) return [];
    const notes: string[] = [];
    for (const onNode of upstream.directories) {
      // The node's tree may be mounted at another path here.
      const dir = join(path, relative(upstream.output, onNode));
      const isReported = isWithin(path, dir) && this.found.notes.has(dir);
      if (!isReported) {
        notes.push(...await this.#asked.getOrInsertComputed(dir, () => this.#ask(dir, onNode)));
      }
    }
    return notes;
  }

  async #ask(dir: string, onNode: string): Promise<string[]> {
    try {
      // If a link led to the output, only the node's own path is right.
      return await notesOfDirectory(this.tree, dir).catch(() => notesOfDirectory(this.tree, onNode));
    } catch (thrown) {
      return [`It is made from ${onNode}, whose notes cannot be read: ${reasonOf(thrown)}`];
    }
  }
}
