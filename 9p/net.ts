import { Errno, type ErrnoName, NineError, reasonOf } from "../os/mod.ts";
import { orAborted } from "../lib/async/or_aborted.ts";
import { type Address, formatAddress } from "./address.ts";
import type { Duplex } from "./server/transport/duplex.ts";

/**
 * Connects to an address. TCP goes without Nagle's delay: every request waits for its reply.
 *
 * Throws a NineError whose message says what to do: ECONNREFUSED where nobody listens, ENOENT where there is no such
 * socket, EACCES where it may not be opened, EHOSTUNREACH where the host is unknown or away, ETIMEDOUT. Once `signal`
 * is aborted it throws the signal's reason.
 */
export async function dial(address: Address, signal?: AbortSignal): Promise<Duplex> {
  signal?.throwIfAborted();
  const connecting: Promise<Deno.TcpConn | Deno.UnixConn> = address.net === "unix"
    ? Deno.connect({ transport: "unix", path: address.path })
    : connectTcp(address.host, address.port, signal);
  try {
    return await orAborted(connecting, signal);
  } catch (thrown) {
    // A connection that is made after the abort has no owner.
    connecting.then((late) => late.close(), () => {});
    signal?.throwIfAborted();
    throw dialError(address, thrown);
  }
}

async function connectTcp(hostname: string, port: number, signal?: AbortSignal): Promise<Deno.TcpConn> {
  const connection = await Deno.connect({ hostname, port, signal });
  connection.setNoDelay(true);
  return connection;
}

const ADVICE: Partial<Record<ErrnoName, string>> = {
  ECONNREFUSED: "nothing listens there: start the server (lux9 up), or check the address",
  ENOENT: "the socket does not exist: start the server (lux9 up), or check the path",
  EACCES: "permission denied: check the permissions of the socket and its folder",
  EPERM: "permission denied: check the permissions of the socket and its folder",
  EHOSTUNREACH: "no route to that host: check its name and the network",
  ETIMEDOUT: "timed out: check the host's name and the network",
};

function dialError(address: Address, thrown: unknown): NineError {
  const code = codeOf(thrown);
  const advice = ADVICE[code] ?? reasonOf(thrown);
  return new NineError(code, `Cannot connect to ${formatAddress(address)}: ${advice}`);
}

function codeOf(thrown: unknown): ErrnoName {
  const code = (thrown as { code?: unknown } | null)?.code;
  if (typeof code === "string" && code in Errno) return code as ErrnoName;
  if (code === "ENETUNREACH" || code === "ENOTFOUND") return "EHOSTUNREACH";
  if (thrown instanceof Deno.errors.ConnectionRefused) return "ECONNREFUSED";
  if (thrown instanceof Deno.errors.NotFound) return "ENOENT";
  if (thrown instanceof Deno.errors.PermissionDenied || thrown instanceof Deno.errors.NotCapable) {
    return "EACCES";
  }
  if (thrown instanceof Deno.errors.TimedOut) return "ETIMEDOUT";
  // Deno gives a bare Error where a name has no address.
  return /^(failed to lookup address|no resolved address)/i.test(reasonOf(thrown)) ? "EHOSTUNREACH" : "EIO";
}
