import { O, type Tree } from "../../9p/client_only.ts";
import { WITHDRAWN_POLICY } from "../../policies/text/withdrawn.ts";

const POLICY_PATH = /^\/(agreed\/)?policies\/[^./][^/]*\.ya?ml$/i;
/** A removal in `/agreed` needs no quorum, so the command does not wait long for one. */
const FINAL_MS = 3000;

/** Ends the rules of a policy that is about to be removed. After a plain removal, its deny rules would last for a moment. */
export async function withdrawPolicy(tree: Tree, path: string): Promise<void> {
  if (!POLICY_PATH.test(path)) return;
  try {
    // lux9.yaml may serve an ordinary folder at this place.
    if (path.startsWith("/policies/")) await tree.stat("/policies/query");
    await using file = await tree.open(path, O.WRONLY | O.TRUNC);
    await file.write(0, new TextEncoder().encode(WITHDRAWN_POLICY));
    await file.fsync(false, AbortSignal.timeout(FINAL_MS));
  } catch { /* The removal reports any obstacle that concerns it too. */ }
}
