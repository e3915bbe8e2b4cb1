import { isLive, Tokens } from "../../faces/access/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";

/** Writing a new token's file takes less than this, also on a busy machine. */
const WRITE_MS_MAX = 60_000;

/**
 * When a valid token or public link last came back from a backup; 0 if none did. Its file is never replaced, so one that was
 * created later than the token is a copy. This also works on a node that has no peer to compare itself with.
 */
export async function tokensRestoredMs(home: string): Promise<number> {
  const folder = httpFolder(home);
  let restoredMs = 0;
  for (const shelf of ["tokens", "links"] as const) {
    for (const token of new Tokens(folder, shelf).list().filter((one) => isLive(one, Date.now()))) {
      const { birthtime, mtime } =
        await ignoreErrno(["ENOENT"], Deno.stat(`${folder}/${shelf}/${token.id}`)) ??
          {};
      if (!birthtime || !mtime) continue;
      const isCopy = birthtime > mtime || birthtime.getTime() > Date.parse(token.created) + WRITE_MS_MAX;
      if (isCopy) restoredMs = Math.max(restoredMs, birthtime.getTime());
    }
  }
  return restoredMs;
}
