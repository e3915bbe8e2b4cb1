import { join } from "node:path";
import { z } from "zod";
import { exists, NineError, replaceFileSync } from "../../../os/mod.ts";

export const RECORD_NAME = ".lux9-outputs.json";

const COPY = z.object({
  /** Stands for the path that the command was given, so that several commands can share a folder. */
  source: z.string(),
  /** SHA-256 of the contents. Absent while the file is being written for the first time. */
  hash: z.string().optional(),
  /** The file's size and times when it had that hash. */
  stamp: z.string().optional(),
});
export type Copy = z.infer<typeof COPY>;

const RECORD = z.array(z.tuple([z.string().refine(isInside), COPY]));

/** The files that `compute --to` has written into a folder, by their relative paths. */
export function readRecord(folder: string): Map<string, Copy> {
  const path = join(folder, RECORD_NAME);
  if (!exists(path)) return new Map();
  const text = Deno.readTextFileSync(path);
  try {
    return new Map(RECORD.parse(JSON.parse(text)));
  } catch {
    throw new NineError("EINVAL", `${path} is damaged: remove it, together with the outputs in that folder`);
  }
}

export function writeRecord(folder: string, copies: ReadonlyMap<string, Copy>): void {
  replaceFileSync(join(folder, RECORD_NAME), JSON.stringify([...copies]));
}

/** Whether a relative path stays inside the folder, and is not the record itself. */
export function isInside(name: string): boolean {
  return name !== RECORD_NAME && !/(^|\/)\.{0,2}(\/|$)/.test(name);
}
