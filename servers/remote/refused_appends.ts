/**
 * p9ufs opens a file with O_APPEND and writes with Go's `File.WriteAt`, which refuses every write to such a file. Appends to such
 * a server go to the file's length through a second fid. They take turns, but can collide with those of the server's other clients.
 */
import {
  type Client,
  Errno,
  errnoOf,
  O,
  READS_XATTR,
  type RemoteFile,
  S,
  UPTIME_XATTR,
} from "../../9p/mod.ts";
import type { Handle } from "./handle.ts";
import type { Requester } from "./requester.ts";

/** The connections to such servers, each with the end of its last append. */
const turns = new WeakMap<Client, Promise<unknown>>();
const NOTHING = new Uint8Array();

/** Writes to a file that is open with O_APPEND in 9P2000.L. */
export async function append(
  requester: Requester,
  handle: Handle,
  offset: number,
  bytes: Uint8Array,
  signal: AbortSignal,
): Promise<number> {
  const { file } = handle;
  if (!turns.has(file.client)) {
    try {
      return await file.write(offset, bytes, signal);
    } catch (thrown) {
      if (
        errnoOf(thrown) !== Errno.EIO || !await refusesAppends(requester, handle, signal).catch(() => false)
      ) {
        throw thrown;
      }
    }
  }
  const written = Promise.resolve(turns.get(file.client)).then(async () => {
    await using plain = await openAgain(requester, handle, O.WRONLY, signal);
    return await plain.write((await plain.getattr(signal)).size, bytes, signal);
  });
  turns.set(file.client, Promise.allSettled([written]));
  return await written;
}

/** Whether even an empty write fails, and only with O_APPEND. Then the failed write had no effect, and may be sent again. */
async function refusesAppends(requester: Requester, handle: Handle, signal: AbortSignal): Promise<boolean> {
  const { file } = handle;
  // Only a file on a disk is tried: to a control file, an empty write is a message.
  const { mode, ctimeNsec } = await file.getattr(signal);
  if ((mode & S.IFMT) !== S.IFREG || ctimeNsec === 0) return false;
  // From Lux9, EIO may mean that the outcome is unknown.
  const marks = await Promise.allSettled(
    [UPTIME_XATTR, READS_XATTR].map((name) => file.getxattr(name, signal)),
  );
  if (marks.some((mark) => mark.status === "fulfilled" && mark.value.length > 0)) return false;
  // A new fid, since a server may have given up the old one, for example because its lock was lost.
  await using appending = await openAgain(requester, handle, O.WRONLY | O.APPEND, signal);
  if (await appending.write(0, NOTHING, signal).then(() => undefined, errnoOf) !== Errno.EIO) return false;
  await using plain = await openAgain(requester, handle, O.WRONLY, signal);
  await plain.write(0, NOTHING, signal);
  return true;
}

function openAgain(
  requester: Requester,
  { place, user }: Handle,
  flags: number,
  signal: AbortSignal,
): Promise<RemoteFile> {
  return requester.once(place, { signal, user }, async ({ file }) => {
    const clone = await file.clone(signal);
    return await clone.open(flags, signal).catch((thrown) => {
      clone.letGo();
      throw thrown;
    });
  });
}
