import { Tail } from "./output.ts";

const LINES_OF_A_KIND_MAX = 3;

export interface SavedNotes {
  readonly stderr: Uint8Array;
  readonly said: readonly { readonly kind: string; readonly line: string }[];
}

/** The standard error of a run, with the lines that the host adds to it. */
export class RunNotes {
  readonly stderr: Tail;
  #said: SavedNotes["said"] = [];

  constructor(bytesMax: number) {
    this.stderr = new Tail(bytesMax);
  }

  /** Adds a line, unless it was added before or there are enough of its kind. */
  say(kind: string, line: string): void {
    const ofKind = this.#said.filter((one) => one.kind === kind);
    if (ofKind.length === LINES_OF_A_KIND_MAX || ofKind.some((one) => one.line === line)) return;
    this.#said = [...this.#said, { kind, line }];
    this.stderr.writeLine(line);
  }

  save(): SavedNotes {
    return { stderr: this.stderr.take(), said: this.#said };
  }

  restore({ stderr, said }: SavedNotes): void {
    this.stderr.clear();
    if (stderr.length > 0) this.stderr.write(stderr);
    this.#said = said;
  }
}
