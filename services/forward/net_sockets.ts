import type { Duplex, User } from "../../9p/mod.ts";
import { ResumableStream } from "../../mesh/network/resumable/mod.ts";
import { c, tcpInfo } from "../../os/libc/mod.ts";
import type { NetChannel } from "../hosting/mod.ts";
import { CarriedSocket } from "./carried_socket.ts";
import type { Terms } from "./terms.ts";
import { TUNNEL, Tunnel } from "./tunnel.ts";

/** The interval at which the server learns the counts for its status files. */
const COUNT_MS = 1000;
/** Twice the conversations that the server gives a user. */
const ENDS_MAX = 4096;

/** The end of a tunnel at the node whose network is used. Its sockets come from the server `net`, which decides. */
export class NetSockets {
  constructor(readonly channel: () => NetChannel | undefined, readonly terms: Terms) {}

  async serve(duplex: Duplex, user: User): Promise<void> {
    if (!(duplex instanceof ResumableStream)) return duplex.close();
    const tunnel = new Tunnel(duplex);
    const reports = new Set<() => void>();
    using _timer = setInterval(() => reports.forEach((report) => report()), COUNT_MS);
    await tunnel.run((number) => this.#open(tunnel, number, user, reports));
  }

  #open(tunnel: Tunnel, number: number, user: User, reports: Set<() => void>): void {
    const channel = this.channel();
    const isGranted = user.exports?.some(({ path }) => path === "/net");
    if (!channel || !isGranted || tunnel.ends.size >= ENDS_MAX) return tunnel.send(TUNNEL.reset, number);
    let isWanted = true;
    tunnel.ends.set(number, { takeFrame: () => isWanted = false });
    channel.take(number, user.name, (fd) => {
      // The server is confined, so its descriptor is not trusted to be a socket.
      if (fd === undefined || !isWanted || !tcpInfo(fd)) {
        if (fd !== undefined) c.close(fd);
        tunnel.ends.delete(number);
        tunnel.send(TUNNEL.reset, number);
        return undefined;
      }
      let reported = 0;
      const report = () => {
        const { bytesIn, bytesOut } = socket;
        if (bytesIn + bytesOut > reported) channel.count(number, bytesIn, bytesOut);
        reported = bytesIn + bytesOut;
      };
      reports.add(report);
      const unwatch = this.terms.watch(user, `/net/tcp/${number}/data`, () => socket.reset());
      tunnel.send(TUNNEL.credit, number);
      const socket = new CarriedSocket(tunnel, number, fd, this.terms.meter(user), () => {
        reports.delete(report);
        unwatch();
      });
      return () => socket.reset();
    });
  }
}
