import type { Command } from "../base/command_line/command.ts";
import { Errno, errnoOf, type Tree } from "../../9p/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { homeOf } from "../base/home.ts";
import { Exit } from "../base/exit.ts";
import { addressText, Forwarder } from "./forwarder.ts";
import { Explained, type HostAndPort, reasonAt } from "./remote_net.ts";
import { meshStatusOf } from "../../services/jobs/mesh/order_mesh.ts";
import { whyUnconnected } from "../mesh/why_unconnected.ts";
import { print, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";

interface Options extends ConnectOptions {
  readonly via: string;
  readonly reverse?: boolean;
  readonly socks?: string;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("[port]", "where to listen: PORT on 127.0.0.1, or ADDRESS:PORT")
    .argument("[target]", "HOST:PORT, to which each connection goes")
    .requiredOption("--via <node>", "the node whose network is used")
    .option("--reverse", "that node listens, and this machine connects")
    .option("--socks <port>", "be a SOCKS 5 proxy there, for any target")
    .details(`
Like ssh -L, -R and -D. It runs until ^C. The other node must allow the target
with lux9 mesh allow --net, or the port of --reverse with --listen. Every user
of the machine that listens can connect to the port. Port 0 is a free one.

Examples:
  lux9 forward 15432 --via beta 127.0.0.1:5432
  lux9 forward 8080 --via beta 127.0.0.1:3000 --reverse
  lux9 forward --socks 1080 --via beta`)
    .action(forward);
}

async function forward(port: string | undefined, to: string | undefined, options: Options): Promise<void> {
  const { via, reverse, socks } = options;
  if (socks === undefined ? to === undefined : port !== undefined || reverse) {
    throw new Exit("usage", "Give PORT and HOST:PORT, maybe with --reverse; or --socks PORT alone");
  }
  const at = parsed(socks ?? port!, "127.0.0.1");
  const target = to === undefined ? "socks" : parsed(to);
  await using tree = await connectToNode(options);
  const forwarder = new Forwarder(via, homeOf(options.home), tree, () => connectToNode(options));
  const right = reverse ? `--listen ${addressText(at).replace(/:0$/, ":*")}` : `--net ${to ?? "HOST:PORT"}`;
  const refuse = async (thrown: unknown): Promise<never> => {
    throw new Exit("failed", await whyRefused(tree, via, right, thrown));
  };
  const net = await forwarder.net().catch(refuse);
  if (reverse && target !== "socks") {
    const announced = await net.announce(at).catch(refuse);
    print(visible(`Forwarding ${addressText({ ...at, port: announced.port })} on ${via} to ${to}`));
    return await forwarder.serveReverse(announced, at.host, target);
  }
  if (target !== "socks") {
    await net.check(target).catch((thrown) => {
      if (errnoOf(thrown) !== Errno.EHOSTUNREACH) return refuse(thrown);
      throw new Exit("failed", visible(`${via} finds no address for ${target.host}`));
    });
  }
  using listener = listenOn(at);
  const here = addressText({ ...at, port: listener.addr.port });
  print(
    visible(to === undefined ? `SOCKS 5 on ${here} via ${via}` : `Forwarding ${here} to ${to} via ${via}`),
  );
  await forwarder.serve(listener, target);
}

function parsed(text: string, usualHost?: string): HostAndPort {
  const [, name, ipv6, digits] = /^(?:(?:([\w.-]+)|\[([\da-f:.]+)\]):)?(\d{1,5})$/i.exec(text) ?? [];
  const host = name ?? ipv6 ?? usualHost;
  const port = Number(digits);
  if (host !== undefined && port <= 65535 && (port > 0 || usualHost)) return { host, port };
  const form = usualHost ? "PORT or ADDRESS:PORT" : "HOST:PORT";
  throw new Exit("usage", `${JSON.stringify(text)} is no ${form}, as 127.0.0.1:5432 or [::1]:5432`);
}

function listenOn(at: HostAndPort): Deno.TcpListener {
  try {
    return Deno.listen({ hostname: at.host, port: at.port, tcpBacklog: 4096 });
  } catch (thrown) {
    throw new Exit("failed", `Cannot listen on ${addressText(at)}: ${reasonOf(thrown)}`);
  }
}

async function whyRefused(tree: Tree, via: string, right: string, thrown: unknown): Promise<string> {
  const mesh = await meshStatusOf(tree);
  const unconnected = whyUnconnected(mesh);
  if (unconnected) return unconnected;
  const { node: self, members } = mesh;
  if (via === self || !members.some(({ name }) => name === via)) {
    return visible(`${via} is no other node of the mesh: lux9 mesh peers lists them`);
  }
  const errno = errnoOf(thrown);
  if (errno !== Errno.ENOENT && errno !== Errno.EACCES || thrown instanceof Explained) {
    return visible(reasonAt(via, thrown));
  }
  return visible(`${via} does not allow that. On ${via}, run: lux9 mesh allow ${self} ${right}`);
}
