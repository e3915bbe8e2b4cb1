/** Whether a home uses something that an older program cannot read. The keeper loads neither mesh nor vaults, so it reads their files. */
import { z } from "zod";
import { ignoreErrno } from "../../../os/mod.ts";
import { knownRuleSet, knownVaultFormat } from "../manifest/mod.ts";

/** The part of `BackupFile` that matters here. */
const LINK = z.object({
  volume: z.string(),
  isRemoved: z.boolean().optional(),
  memory: z.object({ head: z.object({ format: z.int() }).optional() }),
});

/** The end of a sentence that begins with the program's version, or undefined if the program can run this home. */
export async function whyOutgrown(home: string, program: string): Promise<string | undefined> {
  if (await knownRuleSet(program) < await usedRuleSet(home)) {
    return "does not know rules that this mesh uses";
  }
  const known = await knownVaultFormat(program);
  const newer = (await activeLinks(home)).find(({ memory }) => (memory.head?.format ?? 0) > known);
  if (newer) return `cannot read the vault of ${newer.volume}, which has a newer format now`;
}

/**
 * The names of the volumes that have a vault, if the `current` program writes a newer vault format than `previous` reads.
 * Another node may have converted such a vault, since `link.json` only has the format from this node's last sync.
 */
export async function convertibleVaults(home: string, previous: string, current: string): Promise<string[]> {
  if (await knownVaultFormat(current) <= await knownVaultFormat(previous)) return [];
  return [...new Set((await activeLinks(home)).map(({ volume }) => volume))].sort();
}

async function activeLinks(home: string): Promise<z.infer<typeof LINK>[]> {
  const folder = `${home}/vaults/links`;
  const links: z.infer<typeof LINK>[] = [];
  for (const { name } of await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(folder))) ?? []) {
    const link = await readLink(`${folder}/${name}/link.json`);
    if (link && !link.isRemoved) links.push(link);
  }
  return links;
}

/** Reads the first line of the mesh's operations, which `MeshFolder` writes. */
async function usedRuleSet(home: string): Promise<number> {
  using file = await ignoreErrno(["ENOENT"], Deno.open(`${home}/mesh/operations`));
  const head = new Uint8Array(32);
  await file?.read(head);
  return Number(/^lux9 mesh operations (\d+)\n/.exec(new TextDecoder().decode(head))?.[1] ?? 1);
}

async function readLink(path: string): Promise<z.infer<typeof LINK> | undefined> {
  const text = await ignoreErrno(["ENOENT", "ENOTDIR"], Deno.readTextFile(path));
  try {
    return text === undefined ? undefined : LINK.parse(JSON.parse(text));
  } catch {
    // No version can use a damaged link, and the node reports it.
    return undefined;
  }
}
