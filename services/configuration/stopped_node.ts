import { resolve } from "node:path";
import { NineError, statIfThere } from "../../os/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import type { OutboundConfig } from "../base/outbound/settings.ts";
import { verifyProxy } from "../base/outbound/troubles.ts";
import { type Answer, answerRequest, type Request } from "./requests.ts";
import {
  type Change,
  type Config,
  type ConfigKeys,
  Configuration,
  endOfTrial,
  refusal,
  startingConfig,
} from "../../node/config/mod.ts";

/**
 * Answers a request on a home where no node runs; the caller holds its lock. It starts no service, so it also works on a
 * configuration that keeps the node from starting. It checks only the schema, the host folders and the proxy.
 */
export async function answerWithoutNode(
  home: string,
  keys: ConfigKeys,
  request: Request,
  contents?: Uint8Array,
): Promise<Answer> {
  if (request.verb === "apply" && request.trialSec !== undefined) {
    throw new NineError("EINVAL", "A trial needs a running node: start it with lux9 up, or leave out --try");
  }
  const isAboutOwnFile = (request.verb === "plan" || request.verb === "apply") && contents === undefined;
  let running: Config | undefined;
  try {
    // The next start would run with the file, so other changes begin from there.
    if (!isAboutOwnFile) running = startingConfig(home, keys);
  } catch {
    // An invalid file is kept as a generation when it is replaced.
  }
  const warnings: string[] = [];
  function verify(next: Config): Change[] {
    const before = configuration.parse(configuration.text);
    warnings.push(...missingFolders(home, before, next), ...filesOfNewLinks(before, next));
    warnings.push(...verifyProxy((before as { outbound?: OutboundConfig }).outbound, next));
    return differences(before, next);
  }
  const configuration = new Configuration(home, { keys, isStopped: true, verify, apply() {} }, running);
  const { trial } = configuration.generations.index;
  if (request.verb !== "plan") await configuration.start();
  // Starting has ended the trial, which is the step back that was asked for.
  const isDone = trial && request.verb === "rollback" && request.generation === undefined;
  const generation = configuration.generations.index.current;
  const answer = await answerRequest(configuration, isDone ? { ...request, generation } : request, contents);
  const changes = isDone ? [endOfTrial(trial.back)] : answer.changes;
  return { ...answer, changes, warnings: [...answer.warnings, ...warnings] };
}

function differences(before: Config, next: Config): Change[] {
  const changes: Change[] = [];
  for (const key of new Set([...Object.keys(before), ...Object.keys(next)]) as Set<keyof Config>) {
    const old = entriesOf(before[key]);
    const now = entriesOf(next[key]);
    const add = (action: Change["action"], what: string) =>
      changes.push({ key, action, text: `${action} ${what}` });
    for (const entry of old) if (!now.includes(entry)) add("remove", entry);
    for (const entry of now) if (!old.includes(entry)) add("add", entry);
    if (changes.at(-1)?.key !== key && String(old) !== String(now)) add("change", "the order");
  }
  return changes;
}

/** Refuses a new mount of a missing folder. Older ones get warnings, so that they block no other change. */
function missingFolders(home: string, before: Config, next: Config): string[] {
  return next.mounts.flatMap((mount, i) => {
    if (!("host" in mount)) return [];
    const folder = resolve(home, withUserFolder(mount.host));
    if (statIfThere(folder)?.isDirectory) return [];
    const missing = new NineError("ENOENT", `the mount at ${mount.at}: there is no folder ${folder}`);
    const refused = refusal(next, ["mounts", i], missing);
    if (!before.mounts.some((old) => "host" in old && old.host === mount.host)) throw refused;
    return [`${refused.message}: mount its disk, make the folder, or remove the mount`];
  });
}

/** Without a node the volume cannot tell whether they differ. */
function filesOfNewLinks(before: Config, next: Config): string[] {
  const [old, now] = [before, next].map((config) =>
    (config as { links?: { file: string }[] }).links?.map(({ file }) => file) ?? []
  );
  return now.filter((file) => !old.includes(file) && statIfThere(withUserFolder(file))).map((file) =>
    `${file} exists here: files that differ from the volume's will be replaced, and kept in /vol/link-history`
  );
}

/** The items of a list, or the fields of a map, as JSON. */
function entriesOf(value: unknown): string[] {
  const isMap = typeof value === "object" && value !== null && !Array.isArray(value);
  const entries = isMap
    ? Object.entries(value).sort().map(([key, one]) => ({ [key]: one }))
    : [value ?? []].flat();
  const isNoise = (key: string, one: unknown) => key === "place" || key === "order" && one === "replace";
  return entries.map((entry) => JSON.stringify(entry, (key, one) => isNoise(key, one) ? undefined : one));
}
