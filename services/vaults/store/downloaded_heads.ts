/** A vault that was downloaded from a bucket has its head in the files `state` and `spare`, until the next head replaces them. */
import { ignoreErrno } from "../../../os/mod.ts";
import { unpackState } from "./state_object.ts";
import { OBJECT_BYTES_MAX, UNREADABLE_HEAD } from "./vault_store.ts";

export const STATE_FILE = /^(state|spare)$/;

export interface DownloadedHead {
  readonly path: string;
  /** Undefined if the file is damaged. */
  readonly sealed?: Uint8Array;
}

/** The heads in those two files, by the names that they would have in a folder vault. */
export async function downloadedHeads(folder: string): Promise<Map<string, DownloadedHead>> {
  const files = [];
  for (const [file, extension] of [["state", "head"], ["spare", "spare"]]) {
    const path = `${folder}/${file}`;
    const stat = await ignoreErrno(["ENOENT"], Deno.lstat(path));
    if (!stat?.isFile || stat.size > OBJECT_BYTES_MAX) continue;
    const bytes = await ignoreErrno(["ENOENT"], Deno.readFile(path));
    if (bytes) files.push({ path, extension, state: unpackState(bytes) });
  }
  // A damaged file is listed under the name of its twin, so that the damage is reported.
  const twin = files.find(({ state }) => state?.name)?.state?.name ?? UNREADABLE_HEAD;
  const heads = new Map<string, DownloadedHead>();
  for (const { path, extension, state } of files) {
    const name = state ? state.name : twin;
    if (name) heads.set(`${name}.${extension}`, { path, sealed: state?.head });
  }
  return heads;
}
