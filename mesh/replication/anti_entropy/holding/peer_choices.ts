import { readFileSync } from "node:fs";
import { z } from "zod";
import { isPresent, replaceFileSync } from "../../../../os/mod.ts";
import type { ContentsChoice } from "../../../../state/worker/mod.ts";

const schema = z.record(z.string(), z.enum(["whole", "on-demand"]));

/** Whether each other holder is whole or on demand. It is stored in the replica's folder, for holders that are away. */
export class PeerChoices {
  readonly #folder: string;
  readonly #file: string;
  readonly #choices: Record<string, ContentsChoice> = {};
  #isSaved = true;

  constructor(folder: string) {
    this.#folder = folder;
    this.#file = `${folder}/holders.json`;
    try {
      this.#choices = schema.parse(JSON.parse(readFileSync(this.#file, "utf8")));
    } catch {
      // The choices are unknown until the holders are met again.
    }
  }

  of(member: string): ContentsChoice | undefined {
    return this.#choices[member];
  }

  note(member: string, contents: ContentsChoice): void {
    if (this.#choices[member] === contents && this.#isSaved) return;
    this.#choices[member] = contents;
    try {
      // The folder of a volume that was removed meanwhile must not be made again.
      if (isPresent(this.#folder)) replaceFileSync(this.#file, JSON.stringify(this.#choices));
      this.#isSaved = true;
    } catch {
      // As on a full disk. The next news tries again.
      this.#isSaved = false;
    }
  }
}
