/** Connects a deployed host with the mesh by paths that outlast the ssh session. */
import { formatAddress, parseAddress, type Tree } from "../../9p/mod.ts";
import { pollUntil, retry } from "../../lib/async/poll.ts";
import { reasonOf } from "../../os/mod.ts";
import { meshStatusOf, orderMesh, readMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { meshViewOn } from "./remote.ts";
import type { SshSession } from "./ssh_session.ts";
import type { Tunnel } from "./tunnel.ts";

export interface Connecting {
  /** Of the deploying node. */
  readonly tree: Tree;
  readonly ssh: SshSession;
  readonly tunnel: Tunnel;
  /** The host's name in the mesh. */
  readonly name: string;
  /** Resolves when the hosts that are being deployed beside this one have started their nodes, or have failed. */
  othersStarted(): Promise<unknown>;
}

/** After this long without an answer, the host is told of the other members through the tunnel. */
const FIRST_ANSWER_MS = 15_000;
const ANSWER_MS = 45_000;
/** How long a host gets to connect to the other members. */
const PEERS_MS = 10_000;
const ANSWER_LOOK_MS = 250;
const PEERS_LOOK_MS = 2000;
const ADDRESSES_MAX = 8;

/** Waits until the host answers without the tunnel. Returns the other members that it reaches directly. */
export async function connectHost(connecting: Connecting): Promise<string[]> {
  const { tree, ssh, name } = connecting;
  const { addresses } = await meshViewOn(ssh);
  const lasting = [...new Set([...sshAddress(ssh, addresses), ...addresses])].slice(0, ADDRESSES_MAX);
  await introduce(tree, name, lasting);
  try {
    await awaitAnswer(tree, name, FIRST_ANSWER_MS).catch(async () => {
      await meetThroughTunnel(connecting, addresses).finally(() => introduce(tree, name, lasting));
      await awaitAnswer(tree, name, ANSWER_MS);
    });
  } catch (thrown) {
    throw new Error(
      `It has joined and runs, but no path to it remains without ssh (${reasonOf(thrown)}). ` +
        `This node tried ${lasting.join(", ") || "no address, since the host listens nowhere"}. ` +
        "Open that TCP port on the host, or deploy a host that both machines can reach, and run deploy again",
    );
  }
  return await directPeers(connecting);
}

/** A host that this node cannot reach, as behind a jump host, may still reach a member once it knows of that member. */
async function meetThroughTunnel(connecting: Connecting, addresses: readonly string[]): Promise<void> {
  const { tree, tunnel, name, othersStarted } = connecting;
  await using forward = await tunnel.toHost(addresses);
  if (!forward) return;
  await introduce(tree, name, [forward.address]);
  await othersStarted();
  // The attempt without the tunnel follows in any case, and reports the failure.
  await awaitAnswer(tree, name, FIRST_ANSWER_MS).then(() => directPeers(connecting), () => {});
}

/** Waits a while for the host to reach all other members that are online. */
async function directPeers({ tree, ssh, name }: Connecting): Promise<string[]> {
  async function look(): Promise<{ reached: string[]; isComplete: boolean }> {
    const others = (await meshStatusOf(tree)).members
      .filter((one) => one.name !== name && one.way !== "self" && one.way !== "away");
    const seen = others.length === 0 ? [] : (await meshViewOn(ssh)).members;
    // A punched path over UDP ends with the relay that arranged it.
    const reached = others.map((one) => one.name).filter((other) =>
      seen.some(({ name, way, address }) =>
        name === other && way === "direct" && !address?.startsWith("udp!")
      )
    );
    return { reached, isComplete: reached.length === others.length };
  }
  const times = { timeoutMs: PEERS_MS, intervalMs: PEERS_LOOK_MS };
  return (await pollUntil(times, look, ({ isComplete }) => isComplete)).reached;
}

/** A rented server often knows only a private address of itself, while ssh reaches it by its public one. */
function sshAddress({ hostName }: SshSession, addresses: readonly string[]): string[] {
  const own = addresses.map((text) => parseAddress(text)).find((address) => address.net === "tcp");
  return hostName && own ? [formatAddress({ ...own, host: hostName })] : [];
}

async function introduce(tree: Tree, name: string, addresses: readonly string[]): Promise<void> {
  await orderMesh(tree, ["addresses", name, `at=${addresses.join()}`]);
}

async function awaitAnswer(tree: Tree, name: string, timeoutMs: number): Promise<void> {
  await retry({ timeoutMs, intervalMs: ANSWER_LOOK_MS }, () => readMesh(tree, `peers/${name}/latency`));
}
