/** A node's verdict on itself, as it travels on a `report` stream: one frame of JSON. */
import { z } from "zod";
import type { Problems } from "../problems.ts";

export const REPORT_BYTES_MAX = 256_000;
const PROBLEMS_MAX = 20;
const ID_LENGTH_MAX = 300;
const TEXT_LENGTH_MAX = 500;
const DEPLOYED_MAX = 1024;

const id = z.string().max(ID_LENGTH_MAX);

/** It has no commands, since an admin would run whatever a hostile member suggests. */
const REPORT = z.object({
  level: z.enum(["attention", "warning", "ok"]),
  /** The fields below are only for an admin. Warnings come last. */
  problems: z.array(z.object({ id, text: z.string().max(TEXT_LENGTH_MAX), isWarning: z.boolean() }))
    .max(PROBLEMS_MAX).optional(),
  /** The number of problems that did not fit. */
  leftOut: z.int().min(0).optional(),
  /** Earlier problems that are not known to have ended, as while a vault tries again. */
  unsettled: z.array(id).max(PROBLEMS_MAX).optional(),
  /** The keys of the deployed hosts, so that every admin watches them. */
  deployed: z.array(z.string().regex(/^[0-9a-f]{64}$/)).max(DEPLOYED_MAX).optional(),
});
export type Report = z.infer<typeof REPORT>;

/** `known` are the ids of the problems in earlier reports. */
export function reportOf({ present, hasEnded }: Problems, known: readonly string[]): Report {
  const sorted = present.toSorted((a, b) => Number(a.isWarning) - Number(b.isWarning));
  let level: Report["level"] = "ok";
  if (sorted.length > 0) level = sorted[0].isWarning ? "warning" : "attention";
  const unsettled = known.filter((id) => !hasEnded(id) && !present.some((one) => one.id === id));
  return {
    level,
    problems: sorted.slice(0, PROBLEMS_MAX).map(({ id, text, isWarning }) => (
      { id: shortened(id, ID_LENGTH_MAX), text: shortened(firstSentence(text), TEXT_LENGTH_MAX), isWarning }
    )),
    leftOut: Math.max(0, sorted.length - PROBLEMS_MAX),
    unsettled: unsettled.slice(0, PROBLEMS_MAX).map((id) => shortened(id, ID_LENGTH_MAX)),
  };
}

/** The bytes for a member with this role. */
export function encodeReport(report: Report, role: string, deployed: readonly string[] = []): Uint8Array {
  const sent = role === "admin"
    ? { ...report, deployed: deployed.slice(0, DEPLOYED_MAX) }
    : { level: report.level };
  return new TextEncoder().encode(JSON.stringify(sent));
}

/** Throws unless the bytes are a report within its bounds. */
export function decodeReport(bytes: Uint8Array): Report {
  return REPORT.parse(JSON.parse(new TextDecoder().decode(bytes)));
}

/** The later ones are advice, with commands for that node. */
function firstSentence(text: string): string {
  return text.split(/\. (?=[A-Z])|(?<=\?) (?=[A-Z])/, 1)[0];
}

/** Keeps both ends, since the ids of two problems may differ only in their last words. */
function shortened(text: string, lengthMax: number): string {
  const half = Math.floor((lengthMax - 1) / 2);
  return text.length > lengthMax ? `${text.slice(0, half)}…${text.slice(-half)}`.toWellFormed() : text;
}
