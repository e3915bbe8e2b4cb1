/** The paper key that a home uses for new vaults. It stores only the recipient. `folder` is the home's folder `vaults`. */
import { ignoreErrno, replaceFile } from "../../os/mod.ts";
import type { KnownPapers } from "./head/mod.ts";

export async function homePaper(folder: string): Promise<string | undefined> {
  return (await ignoreErrno(["ENOENT"], Deno.readTextFile(`${folder}/paper`)))?.trim();
}

export function setHomePaper(folder: string, recipient: string): Promise<void> {
  return replaceFile(`${folder}/paper`, `${recipient}\n`);
}

export async function knownPapers(folder: string): Promise<KnownPapers> {
  const retired = await ignoreErrno(["ENOENT"], Deno.stat(`${folder}/retired-papers`));
  return { own: await homePaper(folder), hasRetired: retired !== undefined };
}

/** Whether this home has seen the key replaced in any vault. */
export async function isRetiredPaper(folder: string, recipient: string): Promise<boolean> {
  const retired = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${folder}/retired-papers`));
  return retired?.includes(recipient) ?? false;
}

/**
 * Call when a vault's key was replaced, which means that it was lost or seen. The next new vault then prints a key of its own. It does
 * not take the replacement, which another node chose: that node must not be able to read this home's other volumes.
 */
export async function retirePaper(folder: string, recipient: string): Promise<void> {
  await Deno.writeTextFile(`${folder}/retired-papers`, `${recipient}\n`, { append: true, mode: 0o600 });
  if (await homePaper(folder) === recipient) await ignoreErrno(["ENOENT"], Deno.remove(`${folder}/paper`));
}
