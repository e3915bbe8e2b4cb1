import type { z } from "zod";
import { checkedJson } from "../../lib/json.ts";
import { ignoreErrno, NineError } from "../../os/mod.ts";

const JSON_BYTES_MAX = 8 * 1024 * 1024;

/** Reads a file of a project or package, and checks it. Undefined if the file is missing. */
export async function readJson<T>(
  schema: z.ZodType<T>,
  file: string,
  toJson = (text: string): string => text,
): Promise<T | undefined> {
  const info = await ignoreErrno(["ENOENT"], Deno.stat(file));
  if (info === undefined) return undefined;
  if (!info.isFile || info.size > JSON_BYTES_MAX) {
    throw new NineError("EFBIG", `${file} must be a file of at most ${JSON_BYTES_MAX} bytes`);
  }
  return checkedJson(schema, toJson(await Deno.readTextFile(file)), file);
}

/** The same for a deno.json, which may have comments and trailing commas. */
export function readConfig<T>(schema: z.ZodType<T>, file: string): Promise<T | undefined> {
  return readJson(schema, file, withoutComments);
}

function withoutComments(text: string): string {
  return text.replace(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[^]*?\*\//g, "$1")
    .replace(/("(?:[^"\\]|\\.)*")|,(?=\s*[\]}])/g, "$1").trim() || "{}";
}
