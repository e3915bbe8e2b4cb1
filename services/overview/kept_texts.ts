/** The texts of refused saves. Their warning lasts until they are deleted. */
import type { Tree } from "../../9p/mod.ts";
import type { Config } from "../../node/config/mod.ts";
import { ignoreErrno, NineError } from "../../os/mod.ts";
import type { Facts } from "./facts.ts";

/** More than a node keeps of one file. */
const TEXTS_MAX = 1000;

/** Deletes the texts that the line of this name reports: those of a file, or the owner's in a kind of server. */
export async function dismiss(tree: Tree, name: string, servers: Config["servers"] = {}): Promise<void> {
  let deleted = 0;
  for (const [server, { builtin, at = `/srv/${server}` }] of Object.entries(servers)) {
    if (builtin !== name || name !== "documents" && name !== "kv") continue;
    for (const text of await Array.fromAsync(tree.list(`${at}/refused`))) {
      await ignoreErrno(["ENOENT"], tree.remove(`${at}/refused/${text.name}`));
      deleted++;
    }
  }
  // The status names only the newest text of each file.
  for (; deleted < TEXTS_MAX; deleted++) {
    const { refusedSaves }: NonNullable<Facts["status"]> = JSON.parse(await tree.readText("/status.json"));
    const save = refusedSaves?.find(({ file }) => file === name);
    if (!save) break;
    await tree.remove(save.path);
  }
  if (deleted === 0) {
    throw new NineError(
      "ENOENT",
      `You have no kept text for ${name}. Another user's goes when that user removes it`,
    );
  }
}
