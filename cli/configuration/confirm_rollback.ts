/** The question of `lux9 rollback`. The command works it out itself, since a node of 0.7.0 does not. */
import { z } from "zod";
import type { Tree } from "../../9p/mod.ts";
import {
  type Config,
  type ConfigKeys,
  Generations,
  parseConfig,
  restoredRights,
  shareLine,
  startingConfig,
  textOf,
} from "../../node/config/mod.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { ignoreErrno, ignoreErrnoSync, isWithin } from "../../os/mod.ts";
import type { FolderEntry } from "../../services/folders/settings.ts";
import { note, visible } from "../base/output.ts";
import { confirmed } from "../base/terminal/confirmed.ts";

const NUMBER = z.int().positive();
const STATUS = z.object({ trial: z.object({ back: NUMBER }).optional() });
const GENERATIONS = z.array(z.object({ parent: NUMBER.optional(), isCurrent: z.boolean().optional() }));
const MESH_STATUS = z.object({
  overruledShares: z.array(z.object({ volume: z.string() })).default([]),
  volumes: z.array(z.object({ here: z.object({ at: z.array(z.string()) }).optional() })).default([]),
});

type WithFolders = Config & { readonly folders?: readonly FolderEntry[] };

interface Return {
  readonly generation: number;
  readonly rights: readonly string[];
}

/**
 * Asks if the rollback would give back a right, and throws unless the user agrees. The end of a trial needs no answer. Returns
 * the generation to ask the node for, so that the answer cannot come to stand for another one. `tree` is of the running node.
 */
export async function confirmRollback(
  wanted: number | undefined,
  tree: Tree | undefined,
  home: string,
): Promise<number | undefined> {
  const { SERVICE_KEYS }: typeof import("../../services/mod.ts") = await import(
    import.meta.resolve("../../services/mod.ts")
  );
  const found = tree ? await onNode(wanted, tree, home, SERVICE_KEYS) : inHome(wanted, home, SERVICE_KEYS);
  if (!found) return wanted;
  if (found.rights.length > 0) {
    note(`Generation ${found.generation} gives back rights that were revoked:`);
    for (const right of found.rights) note(`  ${visible(right)}`);
    confirmed("Give them back?", false, "Nothing was rolled back");
  }
  return found.generation;
}

async function onNode(
  wanted: number | undefined,
  tree: Tree,
  home: string,
  keys: ConfigKeys,
): Promise<Return | undefined> {
  const read = (name: string) => tree.readText(`/configuration/${name}`);
  const { trial } = STATUS.parse(JSON.parse(await read("status.json")));
  const current = GENERATIONS.parse(JSON.parse(await read("generations.json"))).find((one) => one.isCurrent);
  const generation = wanted ?? trial?.back ?? current?.parent;
  if (generation === undefined || generation === trial?.back) return undefined;
  // The node refuses a missing generation, with its own advice.
  const text = await ignoreErrno(["ENOENT"], read(`texts/${generation}.yaml`));
  if (text === undefined) return undefined;
  const earlier = parseConfig(text, `generation ${generation}`, keys);
  const now = parseConfig(await read("running.yaml"), "lux9.yaml", keys);
  const mesh = MESH_STATUS.parse(
    JSON.parse(await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json")) ?? "{}"),
  );
  // An admin's command restricts a share without changing this node's file, and a rollback puts the entry in force again.
  const overruled =
    earlier.shares?.filter(({ volume }) => mesh.overruledShares.some((one) => one.volume === volume)) ?? [];
  const rights = new Set([
    ...restoredRights(now, earlier, home),
    ...overruled.map(shareLine),
    ...resumedFolders(now, earlier, mesh.volumes.flatMap(({ here }) => here?.at ?? [])),
  ]);
  return { generation, rights: [...rights] };
}

/** A folder that sends again gives its newer files to the nodes that have its path, by an export or in one of the `shared` volumes. */
function resumedFolders(now: WithFolders, earlier: WithFolders, shared: readonly string[]): string[] {
  const sending = ({ folders = [] }: WithFolders) =>
    folders.filter(({ direction }) => direction !== "receive-only");
  const open = [...shared, ...earlier.export?.map(({ path }) => path) ?? []];
  return sending(earlier)
    .filter(({ folder, path }) => !sending(now).some((one) => one.folder === folder && one.path === path))
    .filter(({ path }) => open.some((top) => isWithin(path, top) || isWithin(top, path)))
    .map(({ folder, path }) => `folders: other nodes get the files of ${folder} again, at ${path}`);
}

function inHome(wanted: number | undefined, home: string, keys: ConfigKeys): Return | undefined {
  const generations = new Generations(home);
  const { current, trial } = generations.index;
  const parse = (number: number) =>
    parseConfig(generations.required(number), generations.fileOf(number), keys);
  const last = ignoreErrnoSync(
    ["EINVAL", "ENOENT"],
    () => current === undefined ? undefined : parse(current),
  );
  const starting = ignoreErrnoSync(["EINVAL"], () => startingConfig(home, keys));
  // The step back from an edited or invalid file is the generation that ran last.
  const isEdited = !starting || last && textOf(starting) !== textOf(last);
  const generation = wanted ?? trial?.back ?? (isEdited ? current : generations.find(current)?.parent);
  if (generation === undefined || generation === trial?.back) return undefined;
  const now = starting ?? last ?? parseConfig("", "lux9.yaml", keys);
  const earlier = parse(generation);
  // Only a running node knows which of its volumes are shared.
  const folders = resumedFolders(now, earlier, isInMesh(home) ? ["/"] : []);
  return { generation, rights: [...restoredRights(now, earlier, home), ...folders] };
}
