import { within } from "../../lib/async/pause.ts";
import { NineError } from "../../os/mod.ts";

/** How long a network share may take to resolve a folder's path. */
export const SHARE_MS = 5000;

/** Fails if a call on the folder does not return in time. */
export async function fromShare<T>(folder: string, call: Promise<T>): Promise<T> {
  const answer = await within(SHARE_MS, call.then((value) => ({ value })));
  if (answer) return answer.value;
  throw new NineError(
    "ETIMEDOUT",
    `${folder} has not answered for ${SHARE_MS / 1000} s: check its disk or network share, and try again`,
  );
}
