import { ignoreErrno, NineError } from "../../os/mod.ts";

/** A bundle of certificates is the largest such file, with some 200 kB. */
const BYTES_MAX = 8 * 1024 * 1024;

export type Environment = Readonly<Record<string, string | undefined>>;

/** The text of a file of settings or certificates. It is empty if this user has no such file to read. */
export async function readSettingsFile(path: string | undefined, env: Environment): Promise<string> {
  if (!path) return "";
  const file = expandHome(path, env);
  const info = await ignoreErrno(["ENOENT", "ENOTDIR", "EACCES"], Deno.stat(file));
  if (!info?.isFile) return "";
  if (info.size > BYTES_MAX) {
    throw new NineError(
      "EFBIG",
      `${file} has ${info.size} bytes, and settings may have ${BYTES_MAX}: check that file`,
    );
  }
  return await ignoreErrno(["EACCES"], Deno.readTextFile(file)) ?? "";
}

export function expandHome(path: string, env: Environment): string {
  return path.startsWith("~/") ? `${env.HOME ?? "/nonexistent"}${path.slice(1)}` : path;
}
