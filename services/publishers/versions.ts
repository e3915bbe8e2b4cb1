/** Compares this node's translators with those of the same names on the other members. */
import { z } from "zod";
import type { ModuleVersion, VersionDifference } from "../../faces/client/modules/mod.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { SHA256, sha256 } from "../../node/releases/manifest/mod.ts";
import type { Host } from "./host.ts";
import type { ReceivedModules } from "./received_modules.ts";
import { ASKED_AT_ONCE, askJson, isAway, NAMES_MAX } from "./wire.ts";

const ANSWER_MS = 2000;
const ASKED_MAX = 64;
const text = z.string().max(64);
const VERSIONS = z.array(
  z.object({ name: text, version: text, hash: SHA256, defaults: SHA256, publisher: text.optional() }),
).max(NAMES_MAX);

/** Leaves out the names that this node lacks. */
export async function versionsHere(
  host: Host,
  received: ReceivedModules,
  names: readonly string[],
): Promise<ModuleVersion[]> {
  const versions: ModuleVersion[] = [];
  for (const name of new Set(names)) {
    const module = await host.module(name).catch(() => undefined);
    if (!module) continue;
    const { hash, manifest: { version, parameters } } = module;
    const defaults = sha256(JSON.stringify(parameters.map((one) => [one.name, one.default])));
    const mark = await received.markOf(name);
    versions.push({
      name,
      version,
      hash,
      defaults,
      ...mark?.modules.includes(hash) && { publisher: mark.node },
    });
  }
  return versions;
}

/** Leaves out the members that do not answer. */
export async function differencesOf(
  host: Host,
  received: ReceivedModules,
  names: readonly string[],
): Promise<VersionDifference[]> {
  const mesh = host.mesh();
  const own = mesh ? await versionsHere(host, received, names.slice(0, NAMES_MAX)) : [];
  if (!mesh || own.length === 0) return [];
  const asked = mesh.kept.members.filter(({ key, role }) =>
    key !== mesh.kept.key && role !== "relay" && !isAway(mesh, key)
  );
  const signal = AbortSignal.timeout(ANSWER_MS);
  const answers = await mapConcurrently(
    asked.slice(0, ASKED_MAX),
    ASKED_AT_ONCE,
    async ({ key, name: node }) => {
      const versions = await askJson(VERSIONS, mesh, key, {
        ask: "versions",
        names: own.map(({ name }) => name),
      }, signal).catch(() => []);
      return versions.map((one) => ({ ...one, node }));
    },
  );
  const byName = Map.groupBy(answers.flat(), ({ name }) => name);
  return own.flatMap((here) => {
    const others = byName.get(here.name)?.filter(({ hash, version, defaults }) =>
      hash !== here.hash || version !== here.version || defaults !== here.defaults
    );
    return others?.length ? [{ here, others }] : [];
  });
}
