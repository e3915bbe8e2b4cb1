import { namesOf } from "../../../9p/client_only.ts";
import { exists } from "../../../os/mod.ts";
import type { ConnectOptions } from "../connect.ts";
import type { Located, PathUse } from "./path_use.ts";

/**
 * Translates paths of this machine into paths of the tree: those in a mount, a synced or served folder or a link, also
 * relative and removed ones. Without `--addr` and `--home`, the node is the mounted one. Other paths are unchanged.
 */
export async function locate(
  given: readonly string[],
  options: ConnectOptions,
  use: PathUse | ((index: number) => PathUse) = {},
): Promise<Located> {
  if (!given.some(mayBeOfMachine)) return { paths: [...given], connectOptions: options };
  const { chooseMeanings }: typeof import("./meanings.ts") = await import(
    import.meta.resolve("./meanings.ts")
  );
  return await chooseMeanings(
    given.map((path, i) => ({
      path,
      use: mayBeOfMachine(path) ? typeof use === "function" ? use(i) : use : undefined,
    })),
    options,
  );
}

/** `locate` for one path, on the node that `options` names. */
export async function treePath(given: string, options: ConnectOptions, use: PathUse = {}): Promise<string> {
  return (await locate([given], options, { ...use, keepsNode: true })).paths[0];
}

/** Spares the usual path, such as `/data/notes`, all further modules and requests. `//data` is always of the tree. */
function mayBeOfMachine(path: string): boolean {
  if (!path.startsWith("/")) return path !== "";
  const [first] = namesOf(path);
  return first !== undefined && !path.startsWith("//") && exists(`/${first}`);
}
