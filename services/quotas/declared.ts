import { z } from "zod";
import { reasonOf } from "../../os/mod.ts";
import type { Change } from "../../node/config/mod.ts";
import { type Limit, type Limits, withSettings } from "./limits.ts";
import { type Kind, parseSetting, type Setting, SETTINGS, type Value } from "./settings.ts";

const KINDS = ["volumes", "users"] as const;

/** `null` stands for `none` and `normal`, which override a setting in `quotas.json`. */
const valueOf = (setting: Setting) =>
  z.union([z.number(), z.string().max(100)], {
    error: setting === "priority" ? "must be high, normal or low" : "must be a number, a size or none",
  }).transform(
    (written, context) => {
      try {
        return parseSetting(String(written), setting) ?? null;
      } catch (thrown) {
        context.addIssue(reasonOf(thrown));
        return z.NEVER;
      }
    },
  ).optional();
const byName = (kind: Kind) =>
  z.record(
    z.string().min(1).max(255),
    z.strictObject(Object.fromEntries(SETTINGS[kind].map((setting) => [setting, valueOf(setting)]))),
  ).default({});

/** `quotas:` in lux9.yaml. */
export const declaredLimits = z.strictObject({ volumes: byName("volumes"), users: byName("users") })
  .optional();
export type Declared = z.output<typeof declaredLimits>;

/** The limits in force: the declared ones, and the stored ones for the rest. */
export function withDeclared(stored: Limits, declared: Declared): Limits {
  const merged = (kind: Kind) =>
    Object.entries(declared?.[kind] ?? {}).reduce<ReadonlyMap<string, Limit>>(
      (limits, [name, own]) => withSettings(limits, name, own),
      stored[kind],
    );
  return { volumes: merged("volumes"), users: merged("users") };
}

export function declaredChanges(before: Declared, next: Declared): Change[] {
  return KINDS.flatMap((kind) =>
    Object.keys({ ...before?.[kind], ...next?.[kind] }).flatMap((name) =>
      SETTINGS[kind].flatMap((setting): Change[] => {
        const [old, now] = [before, next].map((declared) => declared?.[kind][name]?.[setting]);
        if (old === now) return [];
        return [{
          key: "quotas",
          action: old === undefined ? "add" : now === undefined ? "remove" : "change",
          text: changeText(`the ${kind.slice(0, -1)} ${name}`, setting, now ?? undefined),
        }];
      })
    )
  );
}

const MEASURES = {
  bytes: "bytes",
  files: "files",
  requests: "requests a second",
  bandwidth: "bytes a second",
  compute: "ms of translator time a minute",
};

function changeText(holder: string, setting: Setting, value: Value): string {
  if (setting === "priority") return `give ${holder} the priority ${value ?? "normal"}`;
  if (value === undefined) return `lift the limit on the ${setting} of ${holder}`;
  return `limit ${holder} to ${value} ${MEASURES[setting]}`;
}
