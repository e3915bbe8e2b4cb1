import { join } from "node:path";
import { z } from "zod";
import { writeAllSync } from "../../../lib/io/write_all.ts";
import { exists, NineError, removeQuietly, replaceFileSync } from "../../../os/mod.ts";

export const RECORD_NAME = ".lux9-outputs.json";
/** The journal of the copies that a pass has begun since the record was written. It is left behind only if the pass is interrupted. */
const JOURNAL_NAME = ".lux9-outputs.journal";
const utf8 = new TextEncoder();

const COPY = z.object({
  /** Stands for the path that the command was given, so that several commands can share a folder. */
  source: z.string(),
  /** SHA-256 of the contents. */
  hash: z.string().optional(),
  /** The file's size and times when it had that hash. */
  stamp: z.string().optional(),
  /** The source that has taken over the other copies of `source`, as after a project was renamed. */
  successor: z.string().optional(),
});
export type Copy = z.infer<typeof COPY>;

const RECORD = z.array(z.tuple([z.string().refine(isInside), COPY]));

const INTENT = z.union([
  z.object({ temporary: z.string().regex(/(^|\/)\.lux9-\d+-\d+$/).refine(isInside), pid: z.number() }),
  z.object({ name: z.string().refine(isInside), copy: COPY }),
]);
/** A temporary file that is about to be created, or a copy that is about to get its name. */
type Intent = z.infer<typeof INTENT>;

/** The files that `compute --to` has written into a folder, by their relative paths. */
export function readRecord(folder: string): Map<string, Copy> {
  const path = join(folder, RECORD_NAME);
  return exists(path) ? parseRecord(Deno.readTextFileSync(path), path) : new Map();
}

export function parseRecord(text: string, path: string): Map<string, Copy> {
  try {
    return new Map(RECORD.parse(JSON.parse(text)));
  } catch {
    throw new NineError("EINVAL", `${path} is damaged: remove it, together with the outputs in that folder`);
  }
}

export function writeRecord(folder: string, copies: ReadonlyMap<string, Copy>): void {
  replaceFileSync(join(folder, RECORD_NAME), JSON.stringify([...copies]));
  removeQuietly(join(folder, JOURNAL_NAME));
}

/** Appends to the journal of a folder. The file stays open between entries, as a pass adds two for each copy. */
export class Journal {
  #file: Deno.FsFile | undefined;

  constructor(readonly folder: string) {}

  add(intent: Intent): void {
    this.#file ??= Deno.openSync(join(this.folder, JOURNAL_NAME), { create: true, append: true });
    writeAllSync(this.#file, utf8.encode(`\n${JSON.stringify(intent)}`));
  }

  /** Call this before the file is removed. A later entry opens it again. */
  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}

export function readJournal(folder: string): Intent[] {
  const path = join(folder, JOURNAL_NAME);
  return exists(path) ? parseJournal(Deno.readTextFileSync(path)) : [];
}

export function parseJournal(text: string): Intent[] {
  return text.split("\n").flatMap((line) => {
    try {
      return [INTENT.parse(JSON.parse(line))];
    } catch {
      // The step of a line that was cut short has not begun.
      return [];
    }
  });
}

/** Whether a relative path stays inside the folder, and is not the record or its journal. */
export function isInside(name: string): boolean {
  return name !== RECORD_NAME && name !== JOURNAL_NAME && !/(^|\/)\.{0,2}(\/|$)/.test(name);
}
