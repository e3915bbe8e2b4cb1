import {
  type Authority,
  isOutOfDate,
  newAuthority,
  renewAuthority,
} from "../../../faces/certificates/mod.ts";
import { NineError, reasonOf, replaceFile } from "../../../os/mod.ts";

/** The authority in a home's `httpFolder`, if it has one. */
export function authorityIn(folder: string): Promise<Authority | undefined> {
  return kept(`${folder}/authority.json`);
}

/** Makes the authority on first use. `names` count only then. An authority that was made under a wrong clock is renewed. */
export async function ensureAuthority(folder: string, names: readonly string[]): Promise<Authority> {
  const found = await authorityIn(folder);
  if (found && !isOutOfDate(found.cert)) return found;
  return await keep(`${folder}/authority.json`, await (found ? renewAuthority(found) : newAuthority(names)));
}

export async function kept<T>(file: string): Promise<T | undefined> {
  try {
    return JSON.parse(await Deno.readTextFile(file));
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return undefined;
    throw new NineError("EIO", `${file} cannot be read: ${reasonOf(thrown)}`);
  }
}

export async function keep<T>(file: string, value: T): Promise<T> {
  await replaceFile(file, JSON.stringify(value));
  return value;
}
