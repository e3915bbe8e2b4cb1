import { networkInterfaces } from "../../lib/io/network_interfaces.ts";
import { ignoreErrno } from "../../os/mod.ts";

/** Whether a TCP connection to `port` comes from a process of that user on this machine, by proc_net(5). */
export async function isFromUser(peer: Deno.NetAddr, port: number, uid: number): Promise<boolean> {
  const host = peer.hostname.replace(/^::ffff:/, "");
  const isLoopback = host === "127.0.0.1" || host === "::1";
  if (!isLoopback && !networkInterfaces().some(({ address }) => address === host)) return false;
  const tables = await Promise.all(
    ["tcp", "tcp6"].map((name) => ignoreErrno(["ENOENT", "EACCES"], Deno.readTextFile(`/proc/net/${name}`))),
  );
  const portOf = (address = "") => parseInt(address.split(":")[1], 16);
  const sockets = tables.join("").split("\n").map((line) => line.trim().split(/\s+/))
    .filter(([, local, remote]) => portOf(local) === peer.port && portOf(remote) === port);
  // State 01 is ESTABLISHED. A socket that is closing can show uid 0.
  return sockets.length > 0 &&
    sockets.every(([, , , state, , , , owner]) => state === "01" && Number(owner) === uid);
}
