import { z } from "zod";
import { reasonOf } from "../../os/mod.ts";
import type { Change } from "../config/mod.ts";
import { type Kind, type Limit, type Limits, parseLimit, type Unit, UNITS } from "./limits.ts";

const KINDS = ["volumes", "users"] as const;

/** `null` stands for `none`, which overrides a limit in `quotas.json`. */
const limitOf = (unit: Unit) =>
  z.union([z.number(), z.string().max(100)], { error: "must be a number, a size or none" }).transform(
    (written, context) => {
      try {
        return parseLimit(String(written), unit) ?? null;
      } catch (thrown) {
        context.addIssue(reasonOf(thrown));
        return z.NEVER;
      }
    },
  ).optional();
const byName = z.record(
  z.string().min(1).max(255),
  z.strictObject({ bytes: limitOf("bytes"), files: limitOf("files") }),
)
  .default({});

/** `quotas:` in lux9.yaml. */
export const declaredLimits = z.strictObject({ volumes: byName, users: byName }).optional();
export type Declared = z.output<typeof declaredLimits>;

/** The limits in force: the declared ones, and the stored ones for the rest. */
export function withDeclared(stored: Limits, declared: Declared): Limits {
  function merged(kind: Kind): Map<string, Limit> {
    const limits = new Map(stored[kind]);
    for (const [name, own] of Object.entries(declared?.[kind] ?? {})) {
      const { bytes, files } = { ...limits.get(name), ...own };
      if ((bytes ?? files ?? null) === null) limits.delete(name);
      else limits.set(name, { bytes: bytes ?? undefined, files: files ?? undefined });
    }
    return limits;
  }
  return { volumes: merged("volumes"), users: merged("users") };
}

export function declaredChanges(before: Declared, next: Declared): Change[] {
  return KINDS.flatMap((kind) =>
    Object.keys({ ...before?.[kind], ...next?.[kind] }).flatMap((name) =>
      UNITS.flatMap((unit): Change[] => {
        const [old, now] = [before, next].map((declared) => declared?.[kind][name]?.[unit]);
        if (old === now) return [];
        const holder = `the ${kind.slice(0, -1)} ${name}`;
        const text = now === undefined || now === null
          ? `lift the limit on the ${unit} of ${holder}`
          : `limit ${holder} to ${now} ${unit}`;
        return [{
          key: "quotas",
          action: old === undefined ? "add" : now === undefined ? "remove" : "change",
          text,
        }];
      })
    )
  );
}
