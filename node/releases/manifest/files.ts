import { createHash } from "node:crypto";
import { z } from "zod";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { ignoreErrno, NineError } from "../../../os/mod.ts";

export const FILES_MAX = 50_000;
export const BYTES_MAX = 4 * 1024 ** 3;
const PIECE_BYTES = 256 * 1024;
const FILES_AT_ONCE = 8;

export const SHA256 = z.string().regex(/^[0-9a-f]{64}$/, "must be a SHA-256 in hexadecimal");

export const FILE_PATH = z.string().max(1024).refine(
  (path) => !/\p{Cc}/u.test(path) && path.split("/").every((name) => !["", ".", ".."].includes(name)),
  "must be a relative path without . and .. or control characters",
);

const FILE_ENTRY = z.object({
  path: FILE_PATH,
  sha256: SHA256,
  size: z.number().int().min(0).max(BYTES_MAX),
  executable: z.literal(true).optional(),
});

/** A regular file of a release or a package. There are no links, so a path never leads out of its folder. */
export type FileEntry = Readonly<z.infer<typeof FILE_ENTRY>>;

export const FILE_LIST = z.array(FILE_ENTRY).min(1).max(FILES_MAX)
  .refine((files) => new Set(files.map(({ path }) => path)).size === files.length, "names a path twice")
  .refine(
    (files) => files.reduce((sum, { size }) => sum + size, 0) <= BYTES_MAX,
    `has more than ${BYTES_MAX} bytes`,
  );

export function sha256(bytes: Uint8Array | string): string {
  return createHash("sha256").update(bytes).digest("hex");
}

/** The files below a folder, sorted by path. Throws EINVAL for a link or a special file. */
export async function listFiles(
  folder: string,
  isSkipped: (path: string) => boolean = () => false,
): Promise<FileEntry[]> {
  const paths: string[] = [];
  const prefixes = [""];
  for (const prefix of prefixes) {
    for await (const { name, isDirectory, isFile } of Deno.readDir(`${folder}/${prefix}`)) {
      const path = prefix + name;
      if (isSkipped(path)) continue;
      if (!isDirectory && !isFile) {
        throw new NineError(
          "EINVAL",
          `${path} is a link or a special file: only regular files can be published`,
        );
      }
      if (isDirectory) prefixes.push(`${path}/`);
      else paths.push(path);
      if (paths.length + prefixes.length > FILES_MAX) {
        throw new NineError("EFBIG", `${folder} has more than ${FILES_MAX} files and folders`);
      }
    }
  }
  return await mapConcurrently(paths.sort(), FILES_AT_ONCE, async (path) => {
    const found = await hashFile(`${folder}/${path}`);
    if (!found) throw new NineError("ENOENT", `${folder}/${path} was removed while it was being read`);
    return { path, ...found };
  });
}

/** Reads in pieces, so other work goes on. Undefined unless the path is a regular file. */
export async function hashFile(path: string): Promise<Omit<FileEntry, "path"> | undefined> {
  const info = await ignoreErrno(["ENOENT", "ENOTDIR"], Deno.lstat(path));
  if (!info?.isFile) return undefined;
  using file = await Deno.open(path);
  const hash = createHash("sha256");
  const buffer = new Uint8Array(Math.min(info.size + 1, PIECE_BYTES));
  let size = 0;
  for (let count; (count = await file.read(buffer)) !== null; size += count) {
    hash.update(buffer.subarray(0, count));
  }
  return { sha256: hash.digest("hex"), size, ...info.mode! & 0o100 ? { executable: true } : {} };
}

/** The paths of the listed files that the folder lacks or has otherwise. Additional files are not looked at. */
export async function differences(folder: string, files: readonly FileEntry[]): Promise<string[]> {
  const differing = await mapConcurrently(files, FILES_AT_ONCE, async ({ path, sha256, executable }) => {
    const found = await hashFile(`${folder}/${path}`);
    return found?.sha256 === sha256 && found.executable === executable ? [] : [path];
  });
  return differing.flat();
}
