/** Some servers of 9P2000.L, such as unpfs, have only Tunlinkat and Trenameat, which Linux tries before Tremove and Trename. */
import { Errno, errnoOf, Qt, type RequestContext } from "../../9p/mod.ts";
import type { Place } from "./place.ts";
import type { Name, Requester } from "./requester.ts";

/** After a Tremove that failed with `thrown`: removes by name if the server lacks that request, and otherwise throws. */
export function removeByName(
  thrown: unknown,
  requester: Requester,
  place: Place,
  call: RequestContext,
): Promise<void> {
  if (!isLacking(thrown, requester, place)) throw thrown;
  const isDirectory = (place.qid.type & Qt.DIR) !== 0;
  return requester.once(place.parent!, call, ({ file }) => file.unlink(place.name, isDirectory, call.signal));
}

/** The same after a Trename. */
export async function renameByName(
  thrown: unknown,
  requester: Requester,
  place: Place,
  { dir, name }: Name,
  call: RequestContext,
): Promise<void> {
  if (!isLacking(thrown, requester, place)) throw thrown;
  await requester.onceWithBoth(
    dir,
    place.parent!,
    call,
    (to, from) =>
      from.client.rpc("Trenameat", {
        olddirfid: from.fid,
        oldname: place.name,
        newdirfid: to.fid,
        newname: name,
      }, call.signal),
  );
  // The server's fid may still stand for the old path.
  place.rebind(undefined);
}

/** The name of a detached place belongs to another file. */
function isLacking(thrown: unknown, { link }: Requester, { isDetached }: Place): boolean {
  return errnoOf(thrown) === Errno.EOPNOTSUPP && link.current?.client.dialect === "9P2000.L" && !isDetached;
}
