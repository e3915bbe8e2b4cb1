import { bytesOfPath } from "../../9p/mod.ts";
import { c } from "../../os/libc/mod.ts";

/** Each file in a mount of a node has this attribute, in no list: its path in the node's tree. The mount answers it by itself. */
export const TREE_PATH_XATTR = "user.lux9.path";

const VALUE_BYTES_MAX = 64 * 1024;

/** The path in the node's tree of a path in its mount; undefined where the mount does not tell. Not for the mount's own thread. */
export function treePathOf(path: string): string | undefined {
  const value = new Uint8Array(VALUE_BYTES_MAX);
  const [file, name] = [path, TREE_PATH_XATTR].map((text) => Uint8Array.of(...bytesOfPath(text), 0));
  const length = c.getxattr(file, name, value, value.length);
  return length > 0 ? new TextDecoder().decode(value.subarray(0, length)) : undefined;
}
