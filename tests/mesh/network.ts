/** Hosts on a network of their own: a namespace each, on a bridge that no other network touches, with faults on demand. */
import { guard } from "../interop/guard.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { faultRules, type Faults, type Pair } from "./fault_rules.ts";

/** Names of hosts, as the bridge's ports are called: what Linux allows is 15 bytes, and a delay needs two more. */
const NAME = /^[a-z][a-z0-9]{0,12}$/;
const SUBNET = "10.77.0";
const NONE: Faults = { cuts: [], losses: [], rates: [] };
const PROGRAMS = { ip: "iproute2", nft: "nftables", nsenter: "util-linux" };
const DELAY_PROGRAMS = { vde_switch: "vde-switch", wirefilter: "vde-wirefilter" };

/** Ends what runs in the namespaces whose names begin so, and removes them with all links. */
const REMOVE = `
for name in $(ls /run/netns 2>/dev/null | grep "^$1-"); do
  ip netns pids "$name" | xargs -r kill -9
  ip netns del "$name"
done
rm -rf "$2"`;

export class Network implements AsyncDisposable {
  /** Files of the test go here, and go with the network. */
  readonly folder: string;
  readonly #prefix: string;
  readonly #guard: AsyncDisposable;
  readonly #addresses = new Map<string, string>();
  readonly #delayed = new Set<string>();
  #faults: Faults = NONE;
  #lastNumber = 0;

  private constructor(folder: string, prefix: string) {
    this.folder = folder;
    this.#prefix = prefix;
    this.#guard = guard(REMOVE, prefix, folder);
  }

  static async make(hosts: readonly string[]): Promise<Network> {
    const folder = await Deno.makeTempDir({ prefix: "lux9-mesh-" });
    // The suite knows by its mark which namespaces were its own.
    const run = Deno.env.get("LUX9_TEST_RUN")?.split("-")[0] ?? "lab";
    const network = new Network(folder, `lux9-${run}-${crypto.randomUUID().slice(0, 6)}`);
    try {
      await network.#sh(
        'ip netns add "$0"; ip -n "$0" link add br0 type bridge; ip -n "$0" link set br0 up',
        [
          network.#hub,
        ],
      );
      for (const host of hosts) await network.add(host);
      return network;
    } catch (thrown) {
      await network[Symbol.asyncDispose]();
      throw thrown;
    }
  }

  /** A new host, which reaches all others. It has no way out of this network. */
  async add(host: string): Promise<void> {
    if (!NAME.test(host)) throw new Error(`${host} is no name of a host here`);
    await this.#sh(
      `ip netns add "$1"
      ip -n "$1" link set lo up
      ip -n "$0" link add "$2" type veth peer name eth0 netns "$1"
      ip -n "$0" link set "$2" master br0 up
      ip -n "$1" link set eth0 up`,
      [this.#hub, this.#namespace(host), host],
    );
    await this.#setAddress(host);
  }

  async receivedBytes(host: string): Promise<number> {
    const [program, ...args] = this.on(host);
    const { stdout } = await new Deno.Command(program, { args: [...args, "cat", "/proc/net/dev"] }).output();
    return Number(/eth0: *(\d+)/.exec(new TextDecoder().decode(stdout))![1]);
  }

  /** The host's address now. */
  address(host: string): string {
    return this.#addresses.get(host)!;
  }

  /** Words in front of a program that is to run on the host. They exec it. */
  on(host: string): string[] {
    return [which("nsenter")!, `--net=/run/netns/${this.#namespace(host)}`];
  }

  /** Gives the host another address, as a laptop has that wakes in another place; the old one is nobody's. */
  async readdress(host: string): Promise<string> {
    await this.#sh('ip -n "$0" addr flush dev eth0', [this.#namespace(host)]);
    return await this.#setAddress(host);
  }

  /** From now on no packet goes between the two groups, and nobody is told. */
  async cut(some: readonly string[], others: readonly string[]): Promise<void> {
    const cuts = some.flatMap((one) => others.map((other): Pair => [one, other]));
    await this.#fault({ cuts: [...this.#faults.cuts, ...cuts] });
  }

  /** Takes a host off the network, without a word. */
  async isolate(host: string): Promise<void> {
    await this.cut([host], [...this.#addresses.keys()].filter((other) => other !== host));
  }

  /** Loses that part of what the host sends and gets, at random. */
  async lose(host: string, part: number): Promise<void> {
    await this.#fault({ losses: [...this.#faults.losses, { host, part }] });
  }

  /** Lets through so much a second of what the host sends, and of what it gets. */
  async slow(host: string, kibPerSecond: number): Promise<void> {
    await this.#fault({ rates: [...this.#faults.rates, { host, kibPerSecond }] });
  }

  /** Ends all of that; delays stay. */
  async heal(): Promise<void> {
    await this.#fault(NONE);
  }

  /**
   * Delays all that the host sends and gets, once for good. This kernel may have no netem, so a program stands in the
   * link: two virtual wires with vde's filter between them.
   */
  async delay(host: string, ms: number, jitterMs = 0): Promise<void> {
    this.#delayed.add(host);
    await this.#sh(
      `hub="$0" host="$1" dir="$2" delay="$3"
      ip -n "$hub" tuntap add "a-$host" mode tap
      ip -n "$hub" tuntap add "b-$host" mode tap
      ip -n "$hub" link add "d-$host" type bridge
      ip -n "$hub" link set "d-$host" up
      ip -n "$hub" link set "a-$host" master "d-$host" up
      ip -n "$hub" link set "b-$host" master br0 up
      mkdir -p "$dir"
      nsenter --net="/run/netns/$hub" vde_switch --daemon --hub --tap "a-$host" --sock "$dir/s" </dev/null >"$dir/log" 2>&1
      nsenter --net="/run/netns/$hub" setsid -f sh -c \\
        'sleep infinity | wirefilter -v "$0:tap://$1" -d "$2"' "$dir/s" "b-$host" "$delay" </dev/null >"$dir/log" 2>&1
      ip -n "$hub" link set "$host" master "d-$host"`,
      [this.#hub, host, `${this.folder}/delay-${host}`, `${ms}+${jitterMs}`],
    );
    await this.#fault({});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await run("sh", ["-c", REMOVE, "sh", this.#prefix, this.folder]);
    await this.#guard[Symbol.asyncDispose]();
  }

  get #hub(): string {
    return `${this.#prefix}-hub`;
  }

  #namespace(host: string): string {
    return `${this.#prefix}-${host}`;
  }

  async #setAddress(host: string): Promise<string> {
    const address = `${SUBNET}.${++this.#lastNumber}`;
    // Multicast, too, needs a way to go.
    await this.#sh('ip -n "$0" addr add "$1/24" dev eth0; ip -n "$0" route add 224.0.0.0/4 dev eth0', [
      this.#namespace(host),
      address,
    ]);
    this.#addresses.set(host, address);
    return address;
  }

  async #fault(change: Partial<Faults>): Promise<void> {
    this.#faults = { ...this.#faults, ...change };
    const rules = faultRules(this.#faults, (host) => this.#delayed.has(host) ? `b-${host}` : host);
    await this.#sh('printf %s "$1" | nsenter --net="/run/netns/$0" nft -f -', [this.#hub, rules]);
  }

  async #sh(script: string, words: string[]): Promise<void> {
    await mustRun("sh", ["-ec", script, ...words]);
  }
}

/** Why no network can be made here, or undefined. */
export async function networkMissing({ delay = false } = {}): Promise<string | undefined> {
  for (const [program, from] of Object.entries(delay ? { ...PROGRAMS, ...DELAY_PROGRAMS } : PROGRAMS)) {
    if (which(program) === undefined) return `needs ${program} of the package ${from}`;
  }
  // Not everybody who is root may, as in a container.
  try {
    await using network = await Network.make(["one"]);
    await network.heal();
    if (delay) await network.delay("one", 1);
  } catch (thrown) {
    return `network namespaces are not allowed here: ${String(thrown).trim().split("\n").at(-1)}`;
  }
}
