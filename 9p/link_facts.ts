/**
 * A node refuses to read a symlink that another node may have written and that leads out of its place, so that no client follows
 * it. This attribute tells the rest: the text for showing, and the facts for clients that see only a part of the tree.
 * Removing it marks a new link as the copy of another node's, which has no more rights than the original.
 */
import { Errno, errnoOf } from "../os/mod.ts";

export const LINK_XATTR = "lux9.link";

export interface LinkFacts {
  /** Empty for a directory or another file that is no link. It has only a `depth`, which counts from the file itself. */
  readonly text: string;
  /** The number of folders between the link's folder and the top of its place. Absent if the link may lead anywhere. */
  readonly depth?: number;
  /** The number of folders that the chain of links goes up from the link's folder. */
  readonly climbs: number;
  /** Whether the node answers a readlink: the chain stays in the place, or ends at a safe program. */
  readonly isFollowed: boolean;
  /** Whether the chain stays in the place if absolute targets are paths of the tree, as they are for commands. */
  readonly staysInTree: boolean;
  /** Whether any path without `..` from the top of the place is safe for this link. */
  readonly mayNameTop: boolean;
  /** Whether a mount of this node made it, at this path and with this text. 0.7.0 does not say. */
  readonly isOfMount?: boolean;
}

const FACTS_BYTES_MAX = 64 * 1024;

/** Asks for the facts. Undefined for a server that is no node of this release, which refuses with various errors. */
export async function askLinkFacts(
  getxattr: (name: string) => Uint8Array | Promise<Uint8Array>,
): Promise<LinkFacts | undefined> {
  let facts;
  try {
    const bytes = await getxattr(LINK_XATTR);
    if (bytes.length > FACTS_BYTES_MAX) return undefined;
    facts = JSON.parse(new TextDecoder().decode(bytes));
  } catch (thrown) {
    if (thrown instanceof SyntaxError || UNANSWERED.has(errnoOf(thrown))) return undefined;
    throw thrown;
  }
  const isCount = (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0;
  const isValid = typeof facts?.text === "string" && isCount(facts.depth ?? 0) && isCount(facts.climbs) &&
    [facts.isFollowed, facts.staysInTree, facts.mayNameTop].every((value) => typeof value === "boolean");
  return isValid ? facts : undefined;
}

const UNANSWERED: ReadonlySet<number> = new Set([
  Errno.ENODATA,
  Errno.EOPNOTSUPP,
  Errno.ENOSYS,
  Errno.EPERM,
  Errno.EACCES,
  Errno.EINVAL,
  Errno.ELOOP,
]);

/** Whether the text of a link that lies `depth` folders below some top names a place below that top. */
export function staysBelow(target: string, depth: number): boolean {
  const names = target.split("/").filter((name) => name !== "" && name !== ".");
  const climbs = names.lastIndexOf("..") + 1;
  // The name before a later `..` may be a link to the top.
  return !target.startsWith("/") && climbs <= depth && names.slice(0, climbs).every((name) => name === "..");
}
