/** Leaving a confirmed version without its help: after a crash loop, or by `update rollback` with no node. */
import { PROGRAM_ROOT, reasonOf, unless } from "../../../os/mod.ts";
import { knownRuleSet, releaseFacts } from "../manifest/mod.ts";
import { Starts } from "./starts.ts";
import { afterRetreat, rollbackRefusal, type VersionsState } from "./state.ts";
import type { VersionsFolder } from "./versions_folder.ts";

/** The folder of the previous version's program, or why that version must not run. */
export async function wayBack(
  versions: VersionsFolder,
  state: VersionsState,
): Promise<{ folder: string; refusal?: never } | { folder?: never; refusal: string }> {
  const refusal = rollbackRefusal(state);
  if (refusal !== undefined) return { refusal };
  const { version, storageFormat, folder: installed = PROGRAM_ROOT } = state.previous!;
  let withdrawal: string | undefined;
  try {
    withdrawal = (await versions.withdrawals())[version];
  } catch (thrown) {
    return { refusal: `${version} may have been withdrawn (${reasonOf(thrown)})` };
  }
  if (withdrawal !== undefined) return { refusal: `${version} was withdrawn (${withdrawal})` };
  for (const folder of [versions.folderOf(version), installed, PROGRAM_ROOT]) {
    // An installed program may have been replaced since.
    const facts = await releaseFacts(folder).catch(() => undefined);
    if (facts?.version !== version || facts.storageFormat < storageFormat) continue;
    if (await knownRuleSet(folder) >= await usedRuleSet(versions.home)) return { folder };
    return { refusal: `${version} does not know rules that this mesh uses, such as guests or renamed nodes` };
  }
  return { refusal: `${version} is no longer installed` };
}

/** Reads the first line of the mesh's operations, which `MeshFolder` writes. The keeper loads nothing of the mesh. */
async function usedRuleSet(home: string): Promise<number> {
  using file = await unless(["ENOENT"], Deno.open(`${home}/mesh/operations`));
  const head = new Uint8Array(32);
  await file?.read(head);
  return Number(/^lux9 mesh operations (\d+)\n/.exec(new TextDecoder().decode(head))?.[1] ?? 1);
}

/** Has the next start run the previous version, from the folder that `wayBack` gave. No node may run. */
export async function retreat(
  versions: VersionsFolder,
  state: VersionsState,
  folder: string,
  reason: string,
): Promise<VersionsState> {
  const next = afterRetreat(state, folder, reason, new Date().toISOString());
  await versions.requestConfigCheck(next.current!.version);
  await versions.write(next);
  new Starts(versions.home).clear();
  await versions.link(next, folder);
  return next;
}
