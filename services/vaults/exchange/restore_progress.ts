import { appendFileSync } from "node:fs";
import { ignoreErrno, replaceFile } from "../../../os/mod.ts";
import type { ContentsChoice } from "../../../state/copies/mod.ts";
import { cloningFolder } from "../../../state/volume/mod.ts";
import type { OpenVault } from "../objects/mod.ts";
import { removeReplica } from "./materialize.ts";

/**
 * Lets a restore or check into `folder` go on from one that was interrupted, and removes the remains of any other. The file beside
 * the folder has lines for the attempt, the vault's state and the choice of contents, and then the names of the objects that it has read intact.
 */
export async function resumeRestore(
  { head, objects }: OpenVault,
  folder: string,
  kind: string,
  choose: () => Promise<ContentsChoice>,
): Promise<{ contents: ContentsChoice; checked: Set<string> }> {
  const file = `${folder}.progress`;
  const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(file)) ?? "";
  const [earlier, earlierState, earlierContents, ...names] = text.split("\n");
  const attempt = JSON.stringify([head.volume, kind]);
  const state = JSON.stringify([head.checkpoint?.rows[0]?.name, head.vector]);
  const isResumed = earlier === attempt;
  if (!isResumed) await removeReplica(folder);
  else if (earlierState !== state) await reopenAsClone(folder);
  const checked = new Set(isResumed ? names.filter(Boolean) : []);
  const contents = !isResumed ? await choose() : earlierContents === "whole" ? "whole" : "on-demand";
  await replaceFile(file, [attempt, state, contents, ...checked, ""].join("\n"));
  for (const name of checked) objects.sound.add(name);
  objects.onSound = (name) => appendFileSync(file, `${name}\n`);
  return { contents, checked };
}

/** The vault has changed meanwhile. A new clone keeps those of the received contents that it finds in the right place. */
async function reopenAsClone(folder: string): Promise<void> {
  await ignoreErrno(["ENOENT", "ENOTEMPTY", "EEXIST"], Deno.rename(folder, cloningFolder(folder)));
}
