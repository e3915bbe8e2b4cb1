import { NineError } from "../../../os/mod.ts";
import { staysBelow } from "../../link_facts.ts";
import { namesOf, splitPath } from "../path.ts";
import type { CopyLocation } from "./same.ts";

/**
 * Throws EPERM for a link that another node may have written, if its copy would lead out of the copied folder `top`. On the
 * machine's disk or in a private volume, nothing would keep it from the user's own files.
 */
export async function checkCopiedLink(
  source: CopyLocation,
  target: CopyLocation,
  text: string,
  top: string,
): Promise<void> {
  if (!source.side.linkFacts) return;
  if (staysBelow(text, namesOf(source.path).length - namesOf(top).length - 1)) return;
  const facts = await source.side.linkFacts(source.path, false);
  if (facts?.depth === undefined) return;
  const isAbsolute = text.startsWith("/");
  if (isAbsolute && facts.isFollowed) return;
  if (!isAbsolute && facts.staysInTree) {
    // The node contains the copy as it does the original.
    const folder = await target.side.linkFacts?.(splitPath(target.path).dir, true);
    if (folder?.depth !== undefined) return;
  }
  throw new NineError(
    "EPERM",
    `The link to ${
      JSON.stringify(text)
    } comes from where other nodes can write, and its copy could lead to ` +
      "your own files: make the link yourself if you want it",
  );
}
