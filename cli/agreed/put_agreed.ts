import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { O, S, splitPath, writeAll } from "../../9p/client_only.ts";
import type { Tree } from "../../9p/mod.ts";
import { loadControl } from "../base/load_control.ts";
import { Exit } from "../base/exit.ts";
import { onPath } from "../base/on_path.ts";
import { visible } from "../base/output.ts";
import { nodeRemarks } from "../policies/node_remarks.ts";
import { ask, belowAgreed } from "./ask.ts";

const FILE_BYTES_MAX = 64 * 1024;

export interface AgreedOptions {
  readonly final?: boolean;
  readonly ifVersion?: number;
  readonly fence?: { readonly name: string; readonly fence: number };
}

/** Writes a file of this machine, or `-`, into `/agreed` as one change. */
export async function putAgreed(
  tree: Tree,
  source: string,
  target: string,
  options: AgreedOptions,
): Promise<void> {
  await writeAgreed(tree, await readSource(source), target, options);
}

export async function writeAgreed(
  tree: Tree,
  { bytes, mode }: { bytes: Uint8Array; mode: number },
  target: string,
  { final, ifVersion, fence }: AgreedOptions,
): Promise<void> {
  const path = belowAgreed(target, fence ? "--fence" : final ? "--final" : "--if-version");
  if (ifVersion !== undefined || fence) {
    await ask(tree, {
      kind: "write",
      path,
      data: bytes.toBase64(),
      mode,
      ifVersion,
      ifHeld: fence,
    });
    return;
  }
  const remarks = await nodeRemarks(tree, target);
  try {
    const file = await openToWrite(tree, target, mode);
    await writeAll(file, 0, bytes);
    if (final) await file.fsync();
    await file.close();
    // Prints warnings. The reason for a failure goes with the error.
    await remarks?.[Symbol.asyncDispose]();
  } catch (thrown) {
    const reason = await (await loadControl()).reasonOnPath(tree, target, thrown);
    throw reason === undefined ? thrown : new NineError(errnoOf(thrown), reason);
  }
}

export function parseVersion(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw invalidArgument(
    "Write the version that lux9 stat shows, or 0 for a file that must not exist.",
  );
}

export function parseFence(text: string): AgreedOptions["fence"] {
  const [, name, fence] = /^(.+):(\d{1,16})$/.exec(text) ?? [];
  if (name) return { name: `lock/${name}`, fence: Number(fence) };
  throw invalidArgument('Write a lock and its fence, as "$LUX9_LOCK:$LUX9_FENCE".');
}

/** Commander knows its InvalidArgumentError by the code. Importing the class would slow the start of every `put`. */
function invalidArgument(message: string): Error {
  return Object.assign(new Error(message), { code: "commander.invalidArgument", exitCode: 1 });
}

/** Creates without O_EXCL, which would wait for the voters. */
async function openToWrite(tree: Tree, path: string, mode: number) {
  try {
    return await tree.open(path, O.WRONLY | O.TRUNC);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
    const { dir, name } = splitPath(path);
    return await (await tree.walk(dir)).create(name, { mode: S.IFREG | mode }, O.WRONLY | O.TRUNC);
  }
}

async function readSource(source: string): Promise<{ bytes: Uint8Array; mode: number }> {
  using file = source === "-" ? undefined : await onPath(source, () => Deno.open(source));
  const info = await file?.stat();
  if (info?.isDirectory) {
    throw new Exit("usage", `${visible(source)} is a directory: add -r to copy it with everything in it`);
  }
  const bytes = new Uint8Array(FILE_BYTES_MAX + 1);
  for (let size = 0; size < bytes.length;) {
    const count = await (file ?? Deno.stdin).read(bytes.subarray(size));
    if (count === null) {
      return { bytes: bytes.subarray(0, size), mode: (info?.mode ?? 0o666) & 0o777 & ~Deno.umask() };
    }
    size += count;
  }
  throw new NineError(
    "EFBIG",
    `${visible(source)} is too large: a file in /agreed has at most ${FILE_BYTES_MAX} bytes`,
  );
}
