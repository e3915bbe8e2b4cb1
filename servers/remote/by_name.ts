/** Some servers of 9P2000.L, such as unpfs, have only Tunlinkat and Trenameat, which Linux tries before Tremove and Trename. */
import { Errno, errnoOf, Qt, type RequestContext } from "../../9p/mod.ts";
import type { Dentry } from "./dentry.ts";
import type { Name, Requester } from "./requester.ts";

/** After a Tremove that failed with `thrown`: removes by name if the server lacks that request, and otherwise throws. */
export function removeByName(
  thrown: unknown,
  requester: Requester,
  dentry: Dentry,
  call: RequestContext,
): Promise<void> {
  if (!isLacking(thrown, requester, dentry)) throw thrown;
  const isDirectory = (dentry.qid.type & Qt.DIR) !== 0;
  return requester.once(
    dentry.parent!,
    call,
    ({ file }) => file.unlink(dentry.name, isDirectory, call.signal),
  );
}

/** The same after a Trename. */
export async function renameByName(
  thrown: unknown,
  requester: Requester,
  dentry: Dentry,
  { dir, name }: Name,
  call: RequestContext,
): Promise<void> {
  if (!isLacking(thrown, requester, dentry)) throw thrown;
  await requester.onceWithBoth(
    dir,
    dentry.parent!,
    call,
    (to, from) =>
      from.client.rpc("Trenameat", {
        olddirfid: from.fid,
        oldname: dentry.name,
        newdirfid: to.fid,
        newname: name,
      }, call.signal),
  );
  // The server's fid may still stand for the old path.
  dentry.rebind(undefined);
}

/** The name of a detached dentry belongs to another file. */
function isLacking(thrown: unknown, { link }: Requester, { isDetached }: Dentry): boolean {
  return errnoOf(thrown) === Errno.EOPNOTSUPP && link.current?.client.dialect === "9P2000.L" && !isDetached;
}
