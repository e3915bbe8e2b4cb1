import { endpointOf, MAPPED } from "../../os/libc/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";

/** A connection has one address object for all its requests, so the tables are read once for it. */
const known = new WeakMap<Deno.NetAddr, number>();

/** The uid of the process that has connected to `port`, by proc_net(5). Undefined if it is not known to be on this machine. */
export async function peerUser(peer: Deno.NetAddr, port: number): Promise<number | undefined> {
  // A table that changes between two reads of it can leave out a row.
  const uid = known.get(peer) ?? await ownerInTables(peer, port) ?? await ownerInTables(peer, port);
  if (uid !== undefined) known.set(peer, uid);
  return uid;
}

async function ownerInTables(peer: Deno.NetAddr, port: number): Promise<number | undefined> {
  const tables = await Promise.all(
    ["tcp", "tcp6"].map((name) => ignoreErrno(["ENOENT", "EACCES"], Deno.readTextFile(`/proc/net/${name}`))),
  );
  const wanted = String(endpointOf(peer));
  const owners = tables.join("").split("\n").map((line) => line.trim().split(/\s+/))
    .filter(([, local, remote = ""]) =>
      parseInt(remote.split(":")[1], 16) === port && endpointIn(local) === wanted
    )
    // State 01 is ESTABLISHED. A socket that is closing can show uid 0.
    .map(([, , , state, , , , owner]) => state === "01" ? Number(owner) : undefined);
  return new Set(owners).size === 1 ? owners[0] : undefined;
}

/** The tables print an address in words of 32 bits, low byte first: `0100007F:1F90` is 127.0.0.1:8080. */
function endpointIn(field: string): string {
  const [address, port] = field.split(":");
  const bytes = address.match(/.{8}/g)!.flatMap((word) => [...Uint8Array.fromHex(word).reverse()]);
  return String([...bytes.length === 4 ? MAPPED : [], ...bytes, ...Uint8Array.fromHex(port)]);
}
