import { joinPath, replaceFile } from "../../os/mod.ts";

/**
 * A name that is unique to this home and differs in a copy of it. It salts the qids of the tree, which the indexes of synced
 * folders and of search store, and which HTTP clients keep as ETags.
 *
 * It is made from the home's device number, inode number and birth time, as in the indexes that were stored before this name had
 * a file. But a reboot can change the device number, so the first name is stored and used from then on.
 */
export async function treeName(home: string): Promise<string> {
  const { dev, ino, birthtime } = Deno.statSync(home);
  const lastingPart = ` ${ino} ${birthtime?.getTime()} `;
  const file = joinPath(home, "tree.d/name");
  // A node must start on a full or damaged disk too. If the name changes because of that, the indexes adapt to it.
  const stored = await Deno.readTextFile(file).catch(() => "");
  if (stored.endsWith(lastingPart)) return stored;
  const name = `${dev}${lastingPart}`;
  await replaceFile(file, name).catch(() => undefined);
  return name;
}
