/**
 * A keeper that goes back restores an old `lux9.yaml`, as it knows no schema. The version that then starts takes up the owner's
 * later settings, as far as it can read them.
 */
import { isDeepStrictEqual } from "node:util";
import { parseDocument, stringify } from "yaml";
import { type ConfigKeys, Generations, parseConfig } from "../../node/config/mod.ts";
import { compareVersions } from "../../node/releases/manifest/mod.ts";
import type { VersionsFolder, VersionsState } from "../../node/releases/versions/mod.ts";
import { exists, ignoreErrno, replaceFile } from "../../os/mod.ts";

type Settings = Record<string, unknown>;

/** Call it before the node starts, if `replacedFile` exists. */
export async function keepLaterSettings(
  versions: VersionsFolder,
  version: string,
  { last, trial }: VersionsState,
  keys: ConfigKeys,
): Promise<void> {
  const { configFile, replacedFile, unreadFile } = versions;
  const [written, saved, replaced] = await Promise.all(
    [configFile, versions.savedFile(version), replacedFile].map(async (file) =>
      await ignoreErrno(["ENOENT"], Deno.readTextFile(file)) ?? ""
    ),
  );
  const generations = new Generations(versions.home);
  const applied = generations.contentsOf(generations.index.current) ?? "";
  const hasRunSince = written === (typeof applied === "string" ? applied : new TextDecoder().decode(applied));
  // After a failed rollback, the replaced text lacks the settings that only this version reads.
  const isReduced = !trial && last && compareVersions(last.version, version) < 0 && exists(unreadFile);
  const later = written === saved && !hasRunSince && !isReduced ? replaced : written;
  const kept = readablePart(later, saved, (text) => parseConfig(text, configFile, keys));
  if (kept !== later) await replaceFile(unreadFile, later);
  if (kept !== written) await replaceFile(configFile, kept);
  if (isReduced && kept === later) await Deno.remove(unreadFile);
  await Deno.remove(replacedFile);
}

/** `later`, as far as `check` does not throw. A refused item of a list is left out, and another setting keeps its `earlier` value. */
export function readablePart(later: string, earlier: string, check: (text: string) => unknown): string {
  const reads = (text: string) => attempt(() => (check(text), true)) ?? false;
  if (reads(later)) return later;
  const document = parseDocument(later);
  const wanted: unknown = document.errors.length === 0 && attempt(() => document.toJS());
  if (!isMap(wanted)) return earlier;
  let kept: Settings = parseDocument(earlier).toJS() ?? {};
  function take(key: string, value: unknown): boolean {
    const isRead = reads(stringify({ ...kept, [key]: value }));
    if (isRead) kept = { ...kept, [key]: value };
    return isRead;
  }
  const keys = Object.keys({ ...kept, ...wanted });
  // Twice, since a setting may name one that stands after it.
  for (const key of [...keys, ...keys]) {
    const value = wanted[key];
    if (take(key, value)) continue;
    if (Array.isArray(value) && take(key, [])) {
      for (const item of value) take(key, [...kept[key] as unknown[], item]);
    } else if (isMap(value)) {
      const present = () => kept[key] as Settings | undefined;
      for (const name of Object.keys({ ...present(), ...value })) {
        take(key, { ...present(), [name]: value[name] });
      }
    }
  }
  for (const key of keys) {
    if (kept[key] === undefined) document.delete(key);
    else if (!isDeepStrictEqual(kept[key], wanted[key])) document.set(key, kept[key]);
  }
  // The comments stay, unless an alias has lost its anchor.
  return attempt(() => String(document)) ?? stringify(kept);
}

function isMap(value: unknown): value is Settings {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function attempt<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch {
    return undefined;
  }
}
