import type { z } from "zod";
import { ignoreErrno } from "../../os/mod.ts";

/** Reads a JSON file that a service can do without. Returns undefined if it is missing, or does not fit the schema. */
export async function readStateFile<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const text = await ignoreErrno(["ENOENT", "ENOTDIR"], Deno.readTextFile(path));
  if (text === undefined) return undefined;
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
