import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { NineError } from "../../9p/mod.ts";
import { type ServerEntry, serverIn, textOf } from "../../node/config/mod.ts";
import { joinPath } from "../../os/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import type { HostedServers } from "./hosted_servers.ts";

const LISTS = ["read", "write", "devices", "connect", "listen", "secrets"] as const;
const words = z.array(z.string()).max(256).optional();

/** The JSON behind `set NAME` in /servers.ctl. The schema of lux9.yaml checks the values. */
export const SETTINGS_CHANGE = z.strictObject({
  /** Takes the named settings away, instead of adding them. */
  remove: z.boolean().optional(),
  options: z.record(z.string(), z.unknown()).optional(),
  openTo: z.array(z.enum(["peers", "translators"])).optional(),
  /** Null lifts a limit. */
  limits: z.record(z.string(), z.unknown()).optional(),
  grants: z.strictObject({
    read: words,
    write: words,
    devices: words,
    connect: words,
    listen: words,
    secrets: words,
    tree: z.array(z.strictObject({ path: z.string(), write: z.boolean().default(false) })).max(256)
      .optional(),
  }).optional(),
});
type SettingsChange = z.infer<typeof SETTINGS_CHANGE>;
type Settings = Pick<ServerEntry, "options" | "openTo" | "grants" | "limits">;

/** Edits a server's entry in lux9.yaml, and applies it. Returns the keys that changed, with their new values or null. */
export async function changeSettings(
  servers: HostedServers,
  name: string,
  change: SettingsChange,
  isDryRun: boolean,
): Promise<Record<string, unknown>> {
  const { configuration, config, home } = servers.node;
  servers.required(name);
  const entry = config.servers?.[name];
  if (!entry) {
    throw new NineError(
      "EINVAL",
      `${name} serves a mount or device of lux9.yaml: change it there, and run lux9 apply`,
    );
  }
  if (entry.builtin === "documents") change = withStoreGrant(change);
  const changed = changedSettings(entry, change, home, (key, value, present) => {
    throw new NineError(
      "ENOENT",
      `The server ${name} has no ${JSON.stringify(value)} in ${key}, which is ${JSON.stringify(present)}`,
    );
  });
  if (isDryRun) {
    await servers.verify(configuration.parse(serverIn(textOf(config), name, changed)));
  } else {
    await configuration.edit(`server set ${name}`, (text) => {
      // The file may have edits that were not applied yet.
      const written = configuration.parse(text).servers?.[name];
      return written && serverIn(text, name, changedSettings(written, change, home));
    });
  }
  return Object.fromEntries(Object.entries(changed).map(([key, value]) => [key, value ?? null]));
}

/** The server `documents` cannot start without the grant of its store, which `lux9 server add` gives too. */
function withStoreGrant(change: SettingsChange): SettingsChange {
  const store = change.options?.store;
  if (change.remove || typeof store !== "string" || !store.startsWith("/")) return change;
  const tree = [...change.grants?.tree ?? [], { path: joinPath(store), write: true }];
  return { ...change, grants: { ...change.grants, tree } };
}

/** The keys of an entry that a change alters. `onMissing` hears of a removal that finds nothing, as after a typing mistake. */
function changedSettings(
  entry: Settings,
  change: SettingsChange,
  home: string,
  onMissing?: (key: string, value: unknown, present: readonly unknown[]) => void,
): Settings {
  function edited<T>(
    key: string,
    old: T[] = [],
    given: T[] = [],
    isSame: (a: T, b: T) => boolean = isDeepStrictEqual,
  ): T[] | undefined {
    let list = old;
    for (const value of given) {
      const isThere = list.some((one) => isSame(one, value));
      if (change.remove && !isThere) onMissing?.(key, value, old);
      if (change.remove) list = list.filter((one) => !isSame(one, value));
      else if (!isThere) list = [...list, value];
    }
    return list.length > 0 ? list : undefined;
  }
  const isSamePath = (a: string, b: string) =>
    resolve(home, withUserFolder(a)) === resolve(home, withUserFolder(b));

  const grants = { ...entry.grants, tree: edited("grants.tree", entry.grants?.tree, change.grants?.tree) };
  for (const key of LISTS) {
    const hasPaths = key === "read" || key === "write" || key === "devices";
    grants[key] = edited(
      `grants.${key}`,
      grants[key],
      change.grants?.[key],
      hasPaths ? isSamePath : undefined,
    );
  }
  const values = { ...entry.options, ...change.options };
  const names = edited("options", Object.keys(entry.options ?? {}), Object.keys(change.options ?? {}));
  const next: Settings = {
    options: names && Object.fromEntries(names.map((name) => [name, values[name]])),
    openTo: edited("openTo", entry.openTo, change.openTo),
    grants: withoutAbsent(grants),
    limits: withoutAbsent({ ...entry.limits, ...change.limits }),
  };
  return Object.fromEntries(
    Object.entries(next).filter(([key, value]) => !isDeepStrictEqual(value, entry[key as keyof Settings])),
  );
}

function withoutAbsent<T extends object>(fields: T): T | undefined {
  const present = Object.entries(fields).filter(([, value]) => value !== undefined && value !== null);
  return present.length > 0 ? Object.fromEntries(present) as T : undefined;
}
