import { NineError } from "../../../os/mod.ts";
import { type Address, formatAddress } from "../../address.ts";
import { isListenedOn } from "./unix_peer.ts";

/** Opens a listening socket. A unix socket is for its owner only, and one that nobody answers on is taken over. */
export function openSocket(address: Address): Deno.Listener {
  try {
    if (address.net === "tcp") return Deno.listen({ hostname: address.host, port: address.port });
    return listenUnix(address.path);
  } catch (thrown) {
    if (thrown instanceof NineError) throw thrown;
    const where = formatAddress(address);
    if (thrown instanceof Deno.errors.AddrInUse) {
      throw new NineError(
        "EBUSY",
        `${where} is in use by another program: stop it or choose another address`,
      );
    }
    if (thrown instanceof Deno.errors.PermissionDenied) {
      throw new NineError(
        "EACCES",
        `Permission denied for ${where}: this user cannot use ports below 1024 or other users' folders`,
      );
    }
    throw new NineError("EINVAL", `Cannot listen on ${where}: ${(thrown as Error).message}`);
  }
}

function listenUnix(path: string): Deno.Listener {
  removeStale(path);
  const before = Deno.umask(0o177);
  try {
    return Deno.listen({ transport: "unix", path });
  } finally {
    Deno.umask(before);
  }
}

/** Removes a socket file that a killed node has left. */
function removeStale(path: string): void {
  let info: Deno.FileInfo;
  try {
    info = Deno.lstatSync(path);
  } catch {
    return;
  }
  if (!info.isSocket) {
    throw new NineError("EEXIST", `${path} exists and is not a socket: remove it or choose another path`);
  }
  if (isListenedOn(path)) {
    throw new NineError("EBUSY", `${path} is in use by another program: choose another path`);
  }
  Deno.removeSync(path);
}
