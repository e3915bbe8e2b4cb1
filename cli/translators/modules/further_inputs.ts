/** A recipe's `using` without a node: files of this machine as the further inputs of `lux9 run` and of test cases. */
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { isInFolder } from "../../../translators/compute/runs/labels.ts";
import type { FurtherFile } from "../../../translators/compute/runs/without_node.ts";
import { KEY, USING_FILES_MAX, USING_MAX } from "../../../translators/manifest/manifest.ts";

/** All further inputs together, and the input beside them, are held in memory. */
export const BYTES_MAX = 256 * 1024 * 1024;

/** Reads the file or folder of each key. As on a node, the files of folders come first, without names that begin with a dot. */
export async function readFurther(using: Readonly<Record<string, string>>): Promise<FurtherFile[]> {
  const entries = Object.entries(using);
  const wrong = entries.find(([key]) => !KEY.safeParse(key).success);
  if (wrong) {
    throw new NineError(
      "EINVAL",
      `${JSON.stringify(wrong[0])} is no key for using: choose a word such as layout`,
    );
  }
  if (entries.length > USING_MAX) throw new NineError("E2BIG", `using has more than ${USING_MAX} keys`);
  const files: FurtherFile[] = [];
  let size = 0;
  async function add(label: string, path: string): Promise<void> {
    const info = await Deno.stat(path).catch((thrown) => {
      throw new NineError(errnoOf(thrown), `using ${label}: ${path}: ${reasonOf(thrown)}`);
    });
    if (info.isDirectory) {
      const entries = (await Array.fromAsync(Deno.readDir(path))).filter(({ name }) => !name.startsWith("."));
      // In the order of the glob `**`.
      entries.sort((a, b) => Number(a.isDirectory) - Number(b.isDirectory) || (a.name < b.name ? -1 : 1));
      for (const { name } of entries) {
        await add(`${label}/${name}`, `${path}/${name}`);
      }
      return;
    }
    if (!info.isFile) throw new NineError("EINVAL", `using ${label}: ${path} is neither a file nor a folder`);
    if (files.length >= USING_FILES_MAX || (size += info.size) > BYTES_MAX) {
      throw new NineError(
        "E2BIG",
        `With ${path}, using has more than ${USING_FILES_MAX} files or ${BYTES_MAX} bytes. Name a smaller folder`,
      );
    }
    files.push({ label, bytes: await Deno.readFile(path) });
  }
  for (const [key, path] of entries) await add(key, path);
  return [
    ...files.filter(({ label }) => isInFolder(label)),
    ...files.filter(({ label }) => !isInFolder(label)),
  ];
}
