import { NineError, type Tree } from "../../9p/mod.ts";

/** The methods of `Tree` that return a promise, and take a path first. The others call these. */
const BY_PATH = [
  "walk",
  "open",
  "create",
  "stat",
  "setattr",
  "readFile",
  "writeFile",
  "make",
  "link",
  "readlink",
  "rename",
  "remove",
] as const;

const paths = new WeakMap<object, string>();

/** Notes the path of each failed call. A server that passes such an error on would seem to speak of its own file. */
export function notingPaths(tree: Tree): Tree {
  for (const name of BY_PATH) {
    const method = tree[name].bind(tree) as (...given: unknown[]) => Promise<unknown>;
    const noting = (path: string, ...more: unknown[]) => notingPath(path, method(path, ...more));
    Object.assign(tree, { [name]: noting });
  }
  return tree;
}

export function notingPath<T>(path: string, call: Promise<T>): Promise<T> {
  return call.catch((thrown) => {
    if (thrown instanceof NineError) paths.set(thrown, path);
    throw thrown;
  });
}

/** The path in the node's tree that an error is about. */
export function failedPathOf(thrown: unknown): string | undefined {
  return paths.get(thrown as object);
}

/** Whether the server has made this error for its client, rather than got it as a client itself. */
export function isOwnError(thrown: unknown): boolean {
  return thrown instanceof NineError && !paths.has(thrown) && !("replyNumber" in thrown);
}
