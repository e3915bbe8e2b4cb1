import type { Scope } from "../../../9p/mod.ts";
import { joinPath, NineError } from "../../../os/mod.ts";

/** A path of the node's tree, and its place in the sandbox. */
export interface TreeBind {
  readonly path: string;
  readonly target: string;
  readonly readOnly: boolean;
}

/** `PATH[:TARGET][:ro|:rw]`. The target is the same path by default. */
export function parseBind(text: string): TreeBind {
  const [, path, target = path, mode] = /^(\/.*?)(?::(\/[^:]*))?(?::(ro|rw))?$/s.exec(text) ?? [];
  if (path === undefined) {
    throw new NineError(
      "EINVAL",
      `A bind is PATH[:TARGET][:ro] with absolute paths, as /data/project:/src, not ${text}`,
    );
  }
  if (joinPath(path) === "/" && mode !== "ro") {
    throw new NineError(
      "EINVAL",
      "A program that may write all of the tree controls the node: add :ro, or bind a folder",
    );
  }
  return { path: joinPath(path), target: joinPath(target), readOnly: mode === "ro" };
}

/** The node holds the program's session to these. A bind of `/x/PIPELINE/PATH` also lets the translators read PATH. */
export function scopesOf(binds: readonly TreeBind[]): Scope[] {
  return binds.flatMap(({ path, readOnly }) => {
    const input = /^\/x\/[^/]+(\/.+)$/s.exec(path)?.[1];
    return [{ path, write: !readOnly }, ...input === undefined ? [] : [{ path: input, write: false }]];
  });
}
