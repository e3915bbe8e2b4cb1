import { readFileSync } from "node:fs";
import { z } from "zod";
import { isPresent, replaceFileSync } from "../../../../os/mod.ts";
import type { ContentsChoice } from "../../../../state/worker/mod.ts";
import type { Traits } from "../wire/peer_frames.ts";

const KINDS = ["thin", "thin-incomplete", "needs-whole-copy"] as const;
type Kind = typeof KINDS[number];

/** Whether each other holder is whole, thin or on demand. It is stored in the replica's folder, for holders that are away. */
export class PeerChoices {
  readonly #choices: MemberFile<ContentsChoice>;
  /** They are stored in a file of their own. */
  readonly #kinds: MemberFile<Kind>;

  constructor(folder: string) {
    this.#choices = new MemberFile(folder, "holders.json", ["whole", "on-demand"]);
    this.#kinds = new MemberFile(folder, "holder-kinds.json", KINDS);
  }

  of(member: string): ContentsChoice | "thin" | "thin-incomplete" | undefined {
    const kind = this.#kinds.get(member);
    return kind === "thin" || kind === "thin-incomplete" ? kind : this.#choices.get(member);
  }

  needsWholeCopy(member: string): boolean {
    return this.#kinds.get(member) === "needs-whole-copy";
  }

  /** Only an answer makes a thin holder incomplete, since a node that starts greets its peers before it has opened its folders. */
  note(
    member: string,
    contents: ContentsChoice,
    { isThin, lacksFiles, needsWholeCopy }: Traits = {},
    isAnswer = false,
  ): void {
    this.#choices.set(member, isThin ? "on-demand" : contents);
    if (!isThin) return this.#kinds.set(member, needsWholeCopy ? "needs-whole-copy" : undefined);
    const isIncomplete = lacksFiles && (isAnswer || this.of(member) === "thin-incomplete");
    this.#kinds.set(member, isIncomplete ? "thin-incomplete" : "thin");
  }
}

/** A JSON file with one word for each member. */
class MemberFile<Word extends string> {
  readonly #words: Record<string, Word | undefined> = {};
  #isSaved = true;

  constructor(readonly folder: string, readonly name: string, allowed: readonly Word[]) {
    try {
      this.#words = z.record(z.string(), z.literal(allowed)).parse(
        JSON.parse(readFileSync(`${folder}/${name}`, "utf8")),
      );
    } catch {
      // The words are unknown until the holders are met again.
    }
  }

  get(member: string): Word | undefined {
    return this.#words[member];
  }

  set(member: string, word: Word | undefined): void {
    if (this.#words[member] === word && this.#isSaved) return;
    this.#words[member] = word;
    try {
      // The folder of a volume that was removed meanwhile must not be made again.
      if (isPresent(this.folder)) replaceFileSync(`${this.folder}/${this.name}`, JSON.stringify(this.#words));
      this.#isSaved = true;
    } catch {
      // As on a full disk. The next news tries again.
      this.#isSaved = false;
    }
  }
}
