import { formatAddress, parseAddress } from "../../9p/mod.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { quoteForSh } from "../../lib/text/shell_word.ts";
import {
  type Channel,
  type Channels,
  connectChannel,
  type HostRequest,
  listenForChannels,
} from "./channels.ts";
import { denoOn } from "./remote.ts";
import type { SshSession } from "./ssh_session.ts";

/** A port on the loopback interface of one machine that leads to the node on the other. */
export interface Forward extends AsyncDisposable {
  /** As `tcp!127.0.0.1!PORT`. */
  readonly address: string;
}

/**
 * Carries the mesh's connections inside deploy's ssh session. It uses only the command's standard input and output, so it also
 * works where sshd forbids forwarding. The two nodes prove their keys to each other as on any other path.
 */
export class Tunnel {
  readonly #ssh: SshSession;
  #channels: Channels | undefined;
  /** The host can connect only to these addresses, and only while it joins. */
  #ownAddresses: readonly string[] = [];

  constructor(ssh: SshSession) {
    this.#ssh = ssh;
  }

  /** Lets the host reach this node, which listens at `addresses`. Undefined if the host cannot run a tunnel. */
  async fromHost(addresses: readonly string[]): Promise<Forward | undefined> {
    const channel = (await this.#start())?.open(requestText({ listen: true }));
    if (!channel) return undefined;
    const reader = channel.readable.getReader();
    const port = Number(new TextDecoder().decode((await reader.read()).value));
    if (!(port > 0 && port < 65536)) return undefined;
    this.#ownAddresses = addresses;
    return {
      address: loopback(port),
      [Symbol.asyncDispose]: async () => {
        this.#ownAddresses = [];
        await channel.writable.close();
        // The host ends the channel when it has closed the port and its connections.
        await reader.read();
      },
    };
  }

  /** Lets this node reach the host's node, which listens at `addresses`. */
  async toHost(addresses: readonly string[]): Promise<Forward | undefined> {
    const channels = await this.#start();
    if (!channels) return undefined;
    const listening = listenForChannels(channels, requestText({ connect: tcpAddresses(addresses) }));
    return {
      address: loopback(listening.port),
      [Symbol.asyncDispose]: () => Promise.resolve(listening[Symbol.dispose]()),
    };
  }

  async #start(): Promise<Channels | undefined> {
    if (this.#channels) return this.#channels;
    const deno = await denoOn(this.#ssh);
    if (deno === undefined) return undefined;
    const source = new Blob([await Deno.readFile(`${PROGRAM_ROOT}/cli/deploy/channels.ts`)]);
    const folder = quoteForSh(
      await this.#ssh.run(
        ["folder=$(mktemp -d)", 'cat >"$folder/channels.ts"', 'printf %s "$folder"'],
        source,
      ),
    );
    const flags = "--quiet -A --no-config --no-lock --no-npm";
    // On a host without Node.js, Deno would put its temporary folder on PATH, and `lux9 init` copies PATH into the systemd unit.
    const variables = {
      DENO_DIR: folder,
      DENO_DISABLE_NODE_SHIM: "1",
      DENO_NO_PACKAGE_JSON: "1",
      DENO_NO_UPDATE_CHECK: "1",
    };
    const settings = Object.entries(variables).map((pair) => pair.join("=")).join(" ");
    return this.#channels = await this.#ssh.multiplex(
      `${settings} ${quoteForSh(deno)} run ${flags} ${folder}/channels.ts; rm -rf ${folder}`,
      Object.keys(variables),
      (_request: string, channel: Channel) => connectChannel(channel, tcpAddresses(this.#ownAddresses)),
    );
  }
}

function requestText(request: HostRequest): string {
  return JSON.stringify(request);
}

function tcpAddresses(texts: readonly string[]): { host: string; port: number }[] {
  return texts.map((text) => parseAddress(text)).filter((address) => address.net === "tcp");
}

function loopback(port: number): string {
  return formatAddress({ net: "tcp", host: "127.0.0.1", port });
}
