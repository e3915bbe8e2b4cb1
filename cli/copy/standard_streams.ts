import { isSameFile, type RemoteFile } from "../../9p/client_only.ts";
import type { CopySide, Identity } from "../../9p/mod.ts";
import { NineError } from "../../os/mod.ts";

const loadMachineSide = (): Promise<typeof import("./machine_side.ts")> =>
  import(import.meta.resolve("./machine_side.ts"));

const INPUT = "/proc/self/fd/0";
const OUTPUT = "/proc/self/fd/1";

/** The standard input as the source of a copy. */
export async function inputSide(machine: CopySide): Promise<CopySide> {
  const { isFile } = await Deno.stat(INPUT);
  const open = () =>
    Promise.resolve({ read: (into: Uint8Array) => Deno.stdin.read(into), [Symbol.dispose]() {} });
  const { streamSide } = await loadMachineSide();
  return streamSide(machine, open, isFile ? () => identityOf(machine, INPUT) : undefined);
}

/**
 * Throws EINVAL if the standard output appends to this file (`>> FILE`), which would never end. Returns whether the output
 * is certainly another file.
 */
export async function checkOutput(file: RemoteFile): Promise<boolean> {
  const { isFile, size } = await Deno.stat(OUTPUT);
  if (!isFile || size === 0) return true;
  using machine = (await loadMachineSide()).machineSide();
  const isSame = isSameFile(await file.identity(), await identityOf(machine, OUTPUT));
  if (isSame) throw itself();
  return isSame === false;
}

/** The same for a file of this machine, or the standard input. */
export async function checkOutputOf(input: Deno.FileInfo): Promise<void> {
  const { isFile, size, dev, ino } = await Deno.stat(OUTPUT);
  if (isFile && size > 0 && input.dev === dev && input.ino === ino) throw itself();
}

const itself = () => new NineError("EINVAL", "It is the standard output as well");

/** Which file the standard input is; undefined where it is none. */
export async function inputIdentity(): Promise<Identity | undefined> {
  if (!(await Deno.stat(INPUT)).isFile) return undefined;
  using machine = (await loadMachineSide()).machineSide();
  return await identityOf(machine, INPUT);
}

/** Undefined for a file that has no name any more. */
async function identityOf(machine: CopySide, link: string): Promise<Identity | undefined> {
  try {
    return await machine.identity(link, true);
  } catch {
    return undefined;
  }
}
