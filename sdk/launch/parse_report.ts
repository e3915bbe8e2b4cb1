import { z } from "zod";
import { NineError } from "../../os/mod.ts";
import type { Report } from "../control/mod.ts";

const REPORT = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("started") }),
  z.object({ kind: z.literal("loaded") }),
  z.object({ kind: z.literal("serving") }),
  z.object({ kind: z.literal("prepared") }),
  z.object({ kind: z.literal("saved"), isLast: z.boolean(), hasHandles: z.boolean(), hasStop: z.boolean() }),
  z.object({ kind: z.literal("unsaved"), reason: z.string().max(2000) }),
  z.object({ kind: z.literal("restored") }),
  z.object({ kind: z.literal("adopted") }),
  z.object({ kind: z.literal("configured"), failure: z.string().max(2000).optional() }),
  z.object({ kind: z.literal("notice"), text: z.string().max(2000).optional() }),
  z.object({
    kind: z.literal("changed"),
    name: z.string().regex(/^[^/]{1,255}$/),
    event: z.enum(["create", "write", "remove"]),
  }),
  z.object({ kind: z.literal("trouble"), text: z.string().max(2000).optional() }),
  z.object({ kind: z.literal("failed"), reason: z.string().max(2000) }),
]);

/** Checks a message from a server's process. Throws EPROTO. */
export function parseReport(json: unknown): Report {
  const { data } = REPORT.safeParse(json);
  if (data === undefined) throw new NineError("EPROTO", "The server sent an invalid control message");
  return data;
}
