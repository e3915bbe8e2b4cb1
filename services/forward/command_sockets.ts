import { NineError, type User } from "../../9p/mod.ts";
import { DescriptorChannel } from "../../lib/io/descriptor_channel.ts";
import { ResumableStream } from "../../mesh/network/resumable/mod.ts";
import { c, connectUnix, failure, SOCK_SEQPACKET, tcpInfo } from "../../os/libc/mod.ts";
import type { MeshAccess } from "../mesh/mesh_access.ts";
import { CarriedSocket } from "./carried_socket.ts";
import type { Terms } from "./terms.ts";
import { TUNNEL, Tunnel } from "./tunnel.ts";

/** A tunnel without connections is closed after this long, or up to twice that. */
const IDLE_MS = 15_000;
/** After a failed dial, the command carries its connections itself for this long. */
const DECLINE_MS = 5000;

/**
 * The end of a tunnel at the node of `lux9 forward`. The command sends a conversation's number with its socket. The answer is
 * `N declined`, or `N taken` and later `N OUTCOME`.
 */
export class CommandSockets {
  readonly #commands = new Set<DescriptorChannel>();
  readonly #tunnels = new Map<string, Promise<Tunnel | undefined>>();

  constructor(readonly home: string, readonly mesh: Pick<MeshAccess, "dial">, readonly terms: Terms) {}

  /** Runs a line of `/forward.ctl`. */
  connect(line: string, user: User): void {
    const [, name, node] = /^(f[0-9a-f]{8}) (\S{1,100})$/.exec(line.trim()) ?? [];
    if (!name) {
      throw new NineError(
        "EINVAL",
        "Write SOCKET NODE, where SOCKET is a name in run/: f and 8 hexadecimal digits",
      );
    }
    const socket = connectUnix(`${this.home}/run/${name}`, SOCK_SEQPACKET);
    if (socket < 0) throw failure(-socket, `Cannot connect to run/${name}`);
    const command = new DescriptorChannel(socket);
    const sockets = new Set<CarriedSocket>();
    this.#commands.add(command);
    void command.receive(async ([word], fd) => {
      const number = Number(word);
      const decline = () => {
        if (fd !== undefined) c.close(fd);
        command.send(`${word} declined`);
      };
      if (fd === undefined || !tcpInfo(fd) || !/^\d{1,14}$/.test(word)) return decline();
      const tunnel = await this.#tunnels.getOrInsertComputed(node, () => this.#dial(node));
      if (!tunnel || tunnel.stream.isClosed || tunnel.ends.has(number)) return decline();
      const takeFrame = (type: number) => {
        tunnel.ends.delete(number);
        if (type !== TUNNEL.credit) return decline();
        const unwatch = this.terms.watch(user, `/n/${node}/net/tcp/${number}/data`, () => carried.reset());
        const carried = new CarriedSocket(tunnel, number, fd, this.terms.meter(user), (outcome) => {
          unwatch();
          sockets.delete(carried);
          command.send(`${word} ${outcome}`);
        });
        sockets.add(carried);
        command.send(`${word} taken`);
        if (!this.#commands.has(command)) carried.reset();
      };
      tunnel.ends.set(number, { takeFrame });
      tunnel.send(TUNNEL.open, number);
    }).then(() => {
      this.#commands.delete(command);
      for (const carried of sockets) carried.reset();
    });
  }

  stop(): void {
    for (const command of this.#commands) command.close();
  }

  async #dial(node: string): Promise<Tunnel | undefined> {
    const stream = await this.mesh.dial(node, "net").catch(() => undefined);
    if (!(stream instanceof ResumableStream)) {
      stream?.close();
      setTimeout(() => this.#tunnels.delete(node), DECLINE_MS).unref();
      return undefined;
    }
    const tunnel = new Tunnel(stream);
    let wasIdle = false;
    const timer = setInterval(() => {
      if (wasIdle && tunnel.ends.size === 0) stream.close();
      wasIdle = tunnel.ends.size === 0;
    }, IDLE_MS);
    void tunnel.run().finally(() => {
      clearInterval(timer);
      this.#tunnels.delete(node);
    });
    return tunnel;
  }
}
