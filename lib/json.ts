import type { z } from "zod";
import { NineError, reasonOf } from "../os/mod.ts";

export function jsonBytes(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

/** A peer's JSON, checked by a schema. Throws EPROTO with the first problem. */
export function checkedJson<T>(schema: z.ZodType<T>, json: string, subject: string): T {
  try {
    return schema.parse(JSON.parse(json));
  } catch (thrown) {
    const issue = (thrown as Partial<z.ZodError>).issues?.[0];
    const reason = issue ? `${issue.path.join(".")}: ${issue.message}` : reasonOf(thrown);
    throw new NineError("EPROTO", `${subject} is malformed: ${reason}`);
  }
}
