/** The programs of the building machine. */
import { NineError } from "../../os/mod.ts";
import { findTool } from "../base/system_tools.ts";

/** Each with its Debian package. */
const PACKAGES = {
  "apt-get": "apt",
  "dpkg-deb": "dpkg",
  mke2fs: "e2fsprogs",
  mformat: "mtools",
  mcopy: "mtools",
  tar: "tar",
  xz: "xz-utils",
} as const;
const LAST_LINES = 6;

export function needTool(name: keyof typeof PACKAGES): string {
  const path = findTool(name);
  if (path !== undefined) return path;
  throw new NineError("ENOENT", `This needs the program ${name} (Debian: apt-get install ${PACKAGES[name]})`);
}

/** Returns the program's standard output. Throws with the end of its errors if it fails. */
export async function runTool(
  name: keyof typeof PACKAGES,
  args: readonly string[],
  cwd?: string,
): Promise<Uint8Array<ArrayBuffer>> {
  const command = new Deno.Command(needTool(name), { args: [...args], cwd, stdin: "null" });
  const { success, stdout, stderr } = await command.output();
  if (success) return stdout;
  const errors = new TextDecoder().decode(stderr).trim().split("\n").slice(-LAST_LINES).join("\n");
  throw new NineError("EIO", `${name} failed:\n${errors}`);
}

/** The paths of the regular files below a folder, relative to it and sorted. `enters` can skip folders. */
export function filesBelow(folder: string, enters = (_path: string) => true, prefix = ""): string[] {
  return [...Deno.readDirSync(`${folder}/${prefix}`)].flatMap(({ name, isFile, isDirectory }) => {
    const path = prefix + name;
    return isFile ? [path] : isDirectory && enters(path) ? filesBelow(folder, enters, `${path}/`) : [];
  }).sort();
}
