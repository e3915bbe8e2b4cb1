import type { z } from "zod";
import { escapeText } from "../../../lib/text/escape.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";

/** JSON checked by a schema. Throws EINVAL with the first problem; `name` names the text in the message. */
export function parseJson<T>(schema: z.ZodType<T>, text: Uint8Array | string, name: string): T {
  let problem: string;
  try {
    const result = schema.safeParse(
      JSON.parse(typeof text === "string" ? text : new TextDecoder().decode(text)),
    );
    if (result.success) return result.data;
    const [{ path, message }] = result.error.issues;
    problem = path.length > 0 ? `${path.join(".")}: ${message}` : message;
  } catch (thrown) {
    problem = reasonOf(thrown);
  }
  throw new NineError("EINVAL", `${name} is not valid: ${escapeText(problem.slice(0, 300))}`);
}
