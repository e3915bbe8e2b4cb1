import { Errno, errnoOf } from "../../../../os/mod.ts";

/** Whether there is anything but directories in a folder. A new disk, which has only `lost+found`, counts as empty. */
export async function hasFiles(folder: string): Promise<boolean> {
  const waiting = [folder];
  for (let dir = waiting.pop(); dir !== undefined; dir = waiting.pop()) {
    try {
      for await (const { name, isDirectory } of Deno.readDir(dir)) {
        if (!isDirectory) return true;
        if (name !== "lost+found") waiting.push(`${dir}/${name}`);
      }
    } catch (thrown) {
      // A directory that cannot be read may have files.
      if (errnoOf(thrown) !== Errno.ENOENT) return true;
    }
  }
  return false;
}
