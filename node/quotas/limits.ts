import { existsSync } from "node:fs";
import { z } from "zod";
import { checkedYaml } from "../../yaml/mod.ts";
import { NineError, replaceFile } from "../../os/mod.ts";

export const UNITS = ["bytes", "files"] as const;
export type Unit = typeof UNITS[number];
export type Kind = "volumes" | "users";
export type Limit = Readonly<Partial<Record<Unit, number>>>;
/** By the name of the volume or user. Only those that have a limit are in it. */
export type Limits = Readonly<Record<Kind, ReadonlyMap<string, Limit>>>;

const FILE_BYTES_MAX = 4 * 1024 * 1024;
const count = z.number().int().min(0).optional();
const byName = z.record(z.string(), z.strictObject({ bytes: count, files: count })).default({});
const schema = z.strictObject({ volumes: byName, users: byName });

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

/** A limit as it is typed; undefined for `none`. As in coreutils, `G` and `GiB` are powers of 1024, `GB` of 1000. EINVAL. */
export function parseLimit(line: string, unit: Unit): number | undefined {
  const text = line.trim().replace(/^limit\s+/, "");
  if (text === "none") return undefined;
  const [, digits, prefix, suffix] = /^(\d+(?:\.\d{1,2})?) ?([kmgtp])(ib|b)?$/i.exec(text) ?? [];
  const limit = /^\d+$/.test(text) ? Number(text) : digits !== undefined && unit === "bytes"
    ? Math.round(
      Number(digits) *
        (suffix?.toLowerCase() === "b" ? 1000 : 1024) ** (1 + "kmgtp".indexOf(prefix.toLowerCase())),
    )
    : NaN;
  if (Number.isSafeInteger(limit)) return limit;
  const examples = unit === "bytes" ? "1000000, 500MB or 1.5GiB" : "10000";
  throw new NineError(
    "EINVAL",
    `${JSON.stringify(line)} is no limit: write none, or a number below 2^53, as ${examples}`,
  );
}
