import { existsSync } from "node:fs";
import { z } from "zod";
import { PRIORITIES, type Priority } from "../../lib/async/precedence.ts";
import { checkedYaml } from "../../lib/yaml/mod.ts";
import { replaceFile } from "../../os/mod.ts";
import type { Kind, Rate, Unit, Value } from "./settings.ts";

export type Limit = Readonly<Partial<Record<Unit | Rate, number> & { priority: Priority }>>;
/** By the name of the volume or user. Only those that have a limit are in it. */
export type Limits = Readonly<Record<Kind, ReadonlyMap<string, Limit>>>;

const FILE_BYTES_MAX = 4 * 1024 * 1024;
const count = z.number().int().min(0).optional();
const rate = z.number().int().min(1).optional();
const stored = z.strictObject({ bytes: count, files: count });
const priority = z.enum(PRIORITIES).optional();
const schema = z.strictObject({
  volumes: z.record(z.string(), stored).default({}),
  users: z.record(z.string(), stored.extend({ priority, requests: rate, bandwidth: rate, compute: rate }))
    .default({}),
});

export function readLimits(file: string): Limits {
  const { value } = checkedYaml(
    schema,
    existsSync(file) ? Deno.readFileSync(file) : "",
    file,
    FILE_BYTES_MAX,
  );
  return { volumes: new Map(Object.entries(value.volumes)), users: new Map(Object.entries(value.users)) };
}

export function writeLimits(file: string, { volumes, users }: Limits): Promise<void> {
  const text = JSON.stringify(
    { volumes: Object.fromEntries(volumes), users: Object.fromEntries(users) },
    null,
    2,
  );
  return replaceFile(file, `${text}\n`);
}

/** A copy of `limits` in which `name` has these settings. `null` and undefined remove one. */
export function withSettings(
  limits: ReadonlyMap<string, Limit>,
  name: string,
  settings: Readonly<Record<string, Value | null>>,
): ReadonlyMap<string, Limit> {
  const kept = Object.entries({ ...limits.get(name), ...settings }).filter(([, value]) =>
    (value ?? null) !== null
  );
  const next = new Map(limits).set(name, Object.fromEntries(kept));
  if (kept.length === 0) next.delete(name);
  return next;
}
