/**
 * The unix socket by which `lux9 open` gives its ticket the right to set up. It is no file of the tree and speaks no 9P, so a
 * token cannot reach it by a mount, an import or a new listener. The client sends the ticket's hash, and gets one byte.
 */
import type { SetupRights } from "../../faces/access/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { ignoreErrnoSync, joinPath } from "../../os/mod.ts";

const HASH = /^[0-9a-f]{64}$/;
const ANSWER_MS = 10_000;

/** The name is as short as that of `run/9p`, for which the length of the home's path is checked. */
function socketIn(home: string): Deno.UnixConnectOptions {
  return { transport: "unix", path: joinPath(home, "run", "su") };
}

/** Serves the socket until `stop` aborts. */
export async function serveGrants(home: string, rights: SetupRights, stop: AbortSignal): Promise<void> {
  const socket = socketIn(home);
  ignoreErrnoSync(["ENOENT"], () => Deno.removeSync(socket.path));
  const listener = Deno.listen(socket);
  Deno.chmodSync(socket.path, 0o600);
  stop.addEventListener("abort", () => listener.close());
  for await (const connection of listener) {
    // A client that gets no answer reports that itself.
    within(ANSWER_MS, answer(connection, rights)).catch(() => {}).finally(() => connection.close());
  }
}

async function answer(connection: Deno.Conn, rights: SetupRights): Promise<void> {
  // A unix socket delivers one short write in one piece.
  const bytes = new Uint8Array(128);
  const hash = new TextDecoder().decode(bytes.subarray(0, await connection.read(bytes) ?? 0));
  if (!HASH.test(hash)) return;
  rights.grant(hash);
  await connection.write(Uint8Array.of(1));
}

/** Returns whether the node has granted the right. */
export async function requestGrant(home: string, ticketHash: string): Promise<boolean> {
  try {
    using connection = await Deno.connect(socketIn(home));
    await connection.write(new TextEncoder().encode(ticketHash));
    return await within(ANSWER_MS, connection.read(new Uint8Array(1))) === 1;
  } catch {
    // Whatever the cause, the link still signs in.
    return false;
  }
}
