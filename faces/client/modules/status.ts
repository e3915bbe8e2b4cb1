import { z } from "zod";
import { Errno, errnoOf, NineError, reasonOf, type Tree } from "../../../9p/mod.ts";
import { NAME } from "../../../translators/manifest/mod.ts";
import { reasonOnPath } from "../control/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";

export const TRANSLATORS = "/translators";
export const TRANSLATORS_CTL = `${TRANSLATORS}/ctl`;
/** Those that come with the node's program. An installed one of the same name is used in their place. */
export const BUILT_IN = `${TRANSLATORS}/built-in`;
const WASM = "module.wasm";
const STATUS_BYTES_MAX = 1024 * 1024;

const text = z.string().max(100_000);
const capabilities = z.array(z.looseObject({ read: text }));
const limits = z.object({
  fuel: z.number().optional(),
  memory: z.number(),
  time: z.number(),
  output: z.number(),
});
const status = z.object({
  state: text,
  version: text,
  description: text,
  hash: text,
  size: z.number(),
  requests: capabilities,
  grants: capabilities,
  limits,
  input: z.array(text),
  output: text.optional(),
  parameters: z.array(z.looseObject({
    name: text,
    type: text,
    default: z.union([text, z.number(), z.boolean()]).optional(),
    description: text.optional(),
  })),
});

/** The `status.json` of an installed module. */
export type Status = z.infer<typeof status>;

/** The folder of the module that the node uses under that name. ENOENT with what to do where there is none. */
export async function folderOf(tree: Tree, name: string): Promise<string> {
  checkName(name);
  for (const folder of [`${TRANSLATORS}/${name}`, `${BUILT_IN}/${name}`]) {
    if (await exists(tree, `${folder}/${WASM}`)) return folder;
  }
  throw await notThere(tree, name);
}

/** ENOENT with a hint if there is no such module; EPROTO if the status is malformed. */
export async function statusOf(tree: Tree, name: string): Promise<Status> {
  const path = `${await folderOf(tree, name)}/status.json`;
  let bytes: Uint8Array;
  try {
    bytes = await tree.readFile(path, STATUS_BYTES_MAX);
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT) throw await notThere(tree, name);
    throw new NineError(
      errnoOf(thrown),
      `${name}: ${await reasonOnPath(tree, path, thrown) ?? reasonOf(thrown)}`,
    );
  }
  try {
    return status.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch (thrown) {
    throw new NineError("EPROTO", `${path} cannot be read: ${reasonOf(thrown)}`);
  }
}

export type Origin = "installed" | "built-in";

/** Of a module in such a folder as `folderOf` gives. */
export function originOf(folder: string): Origin {
  return folder.startsWith(`${BUILT_IN}/`) ? "built-in" : "installed";
}

/** The modules that the node has, by name, and where each is from. */
export async function modulesOf(tree: Tree): Promise<Map<string, Origin>> {
  const installed = await namesIn(tree, TRANSLATORS);
  if (installed === undefined) throw noTranslators();
  const all = new Map<string, Origin>(
    (await namesIn(tree, BUILT_IN) ?? []).map((name) => [name, "built-in"]),
  );
  for (const name of installed) all.set(name, "installed");
  return new Map([...all].sort(([a], [b]) => a < b ? -1 : 1));
}

async function namesIn(tree: Tree, folder: string): Promise<string[] | undefined> {
  const entries = await ignoreErrno(["ENOENT"], Array.fromAsync(tree.list(folder)));
  if (entries === undefined) return undefined;
  const names = entries.map(({ name }) => name).filter((name) => NAME.test(name));
  // `ctl` and whatever else stands beside the folders.
  const found = await Promise.all(names.map((name) => exists(tree, `${folder}/${name}/${WASM}`)));
  return names.filter((_, i) => found[i]);
}

export async function exists(tree: Tree, path: string): Promise<boolean> {
  return await ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(path)) !== undefined;
}

export function checkName(name: string): void {
  if (NAME.test(name)) return;
  throw new NineError(
    "EINVAL",
    `${JSON.stringify(name)} is not a translator name: write up to 32 lower-case letters, digits and -, ` +
      "starting with a letter",
  );
}

export async function notThere(tree: Tree, name: string): Promise<NineError> {
  if (!await exists(tree, TRANSLATORS)) return noTranslators();
  return new NineError(
    "ENOENT",
    `There is no translator ${name}: "lux9 translator ls" lists the available ones, "lux9 translator install" adds one`,
  );
}

export function noTranslators(): NineError {
  return new NineError(
    "ENOENT",
    "/translators does not exist: this server is not a Lux9 node, or exports only a part of its tree",
  );
}
