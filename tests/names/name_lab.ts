/** Three hosts in a network of their own: `near` looks names up, `dns` runs dnsmasq, and `far` has the name far.test. */
import { type CommandResult, mustRun, run, which } from "../interop/command.ts";
import { whyUnconfinable } from "../../lib/supervisor/confine/mod.ts";
import { Network, networkMissing } from "../mesh/network.ts";
import { Background } from "../net/background.ts";
import { TestNode } from "../support/node.ts";

type Host = "near" | "far" | "dns";

/** The hosts share a mount namespace, in which /etc can be changed. The machine's nscd would answer in place of dnsmasq. */
const OWN_ETC = `mkdir "$0"; mount -t tmpfs none "$0"; mkdir "$0/upper" "$0/work"
  mount -t overlay -o "lowerdir=/etc,upperdir=$0/upper,workdir=$0/work" none /etc
  [ ! -d /run/nscd ] || mount -t tmpfs none /run/nscd
  rm -f /etc/hosts /etc/nsswitch.conf
  echo '127.0.0.1 localhost' >/etc/hosts
  printf '%s\\n' 'passwd: files' 'group: files' 'hosts: files dns' >/etc/nsswitch.conf
  echo ready; exec sleep infinity`;
const WITHOUT_PROXIES = ["ALL_PROXY", "HTTPS_PROXY", "HTTP_PROXY", "NO_PROXY"]
  .flatMap((name) => ["-u", name, "-u", name.toLowerCase()]);

/** Each case changes the network, in this order. Only the new address of far.test answers afterwards. */
export const CASES: Readonly<Record<string, (lab: NameLab) => Promise<void>>> = {
  "an ordinary name": () => Promise.resolve(),
  "a changed address": (lab) => lab.moveFar("10.77.0.101"),
  "a name with only IPv6": (lab) => lab.moveFar("fd77::102"),
  // Many home routers advertise their name server by its link-local address.
  async "a replaced resolv.conf"(lab) {
    await lab.useNameServer("fe80::53", "fe80::53%eth0");
    await lab.moveFar("10.77.0.103");
  },
};

export class NameLab implements AsyncDisposable {
  /** The address of far.test. */
  farAddress = "";
  readonly #running = new AsyncDisposableStack();
  #mounts: Background | undefined;
  #dnsmasq: Background | undefined;

  private constructor(readonly network: Network) {
    this.#running.use(network);
    this.#running.defer(() => this.#dnsmasq?.[Symbol.asyncDispose]());
  }

  static async start(): Promise<NameLab> {
    const lab = new NameLab(await Network.make(["near", "far", "dns"]));
    try {
      const { network, folder } = lab;
      lab.#mounts = lab.#running.use(
        new Background([...network.on("dns"), "unshare", "--mount", "sh", "-ec", OWN_ETC, `${folder}/etc`]),
      );
      await lab.#mounts.says(/ready/);
      await lab.sh("near", "ip addr add fd77::1/64 dev eth0 nodad; ip addr add fe80::1/64 dev eth0 nodad");
      await Deno.writeTextFile(`${folder}/records`, "");
      await lab.useNameServer("10.77.0.53");
      await lab.moveFar("10.77.0.100");
      return lab;
    } catch (thrown) {
      await lab[Symbol.asyncDispose]();
      throw thrown;
    }
  }

  get folder(): string {
    return this.network.folder;
  }

  /** The log of the present name server, which has every question. */
  get questions(): string {
    return this.#dnsmasq!.text;
  }

  /** Words in front of a program that is to run on the host. They exec it. */
  on(host: Host): string[] {
    return [...this.network.on(host), `--mount=/proc/${this.#mounts!.pid}/ns/mnt`, "env", ...WITHOUT_PROXIES];
  }

  try(host: Host, ...words: string[]): Promise<CommandResult> {
    const [program, ...args] = [...this.on(host), ...words];
    return run(program, args, { timeoutMs: 120_000 });
  }

  sh(host: Host, script: string, ...words: string[]): Promise<string> {
    const [program, ...args] = [...this.on(host), "sh", "-ec", script, "sh", ...words];
    return mustRun(program, args);
  }

  /** The program runs until the lab ends. */
  background(host: Host, ...words: string[]): Background {
    return this.#running.use(new Background([...this.on(host), ...words]));
  }

  async startNode(host: Host, config: object): Promise<TestNode> {
    const home = `${this.folder}/${host}`;
    await Deno.mkdir(home);
    const yaml = JSON.stringify(config);
    return this.#running.use(await TestNode.start({ home, yaml, data: "volume", before: this.on(host) }));
  }

  /** Starts the servers of far_ends.py. Their output has a line for each request. */
  async startEnds(host: Host): Promise<Background> {
    const ends = this.background(host, "python3", "-u", `${import.meta.dirname}/far_ends.py`);
    await ends.says(/listening/);
    return ends;
  }

  async moveFar(address: string): Promise<void> {
    await this.sh("far", "ip addr flush dev eth0 scope global");
    await this.#addAddress("far", address);
    this.farAddress = address;
    await Deno.writeTextFile(`${this.folder}/records`, `${address} far.test\n`);
    const before = this.questions.length;
    Deno.kill(this.#dnsmasq!.pid, "SIGHUP");
    await this.#dnsmasq!.says(new RegExp(`^[^]{${before},}read \\S+records`));
  }

  /** Replaces the name server by one at this address, and resolv.conf by a new file, as NetworkManager does. */
  async useNameServer(address: string, inResolvConf = address): Promise<void> {
    await this.#dnsmasq?.[Symbol.asyncDispose]();
    await this.#addAddress("dns", address);
    // It asks no other server, and knows no names but those of the lab.
    const options = "keep-in-foreground conf-file=/dev/null no-resolv no-hosts local=/#/ bind-interfaces " +
      `user=root group=root pid-file= log-queries log-facility=- listen-address=${address}`;
    this.#dnsmasq = new Background([
      ...this.on("dns"),
      which("dnsmasq")!,
      ...options.split(" ").map((option) => `--${option}`),
      `--addn-hosts=${this.folder}/records`,
    ]);
    await this.#dnsmasq.says(/read \S+records/);
    await this.sh("dns", 'echo "nameserver $1" >/etc/new; mv /etc/new /etc/resolv.conf', inResolvConf);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#running.disposeAsync();
  }

  async #addAddress(host: Host, address: string): Promise<void> {
    const words = address.includes(":") ? [`${address}/64`, "nodad"] : [`${address}/24`];
    await this.sh(host, 'ip addr add "$@" dev eth0', ...words);
  }
}

/** Why there can be no such lab here, or undefined. */
export async function nameLabMissing(): Promise<string | undefined> {
  if (!which("dnsmasq")) return "needs dnsmasq of the package dnsmasq-base";
  if (!which("python3")) return "needs python3";
  const missing = whyUnconfinable() ?? await networkMissing();
  if (missing) return missing;
  const OVERLAY = 'mount -t tmpfs none /tmp; mount -t overlay -o lowerdir=/etc:/tmp none /etc; [ -e "$0" ]';
  const { code } = await run("unshare", ["--mount", "sh", "-ec", OVERLAY, "/proc/net/if_inet6"]);
  return code === 0 ? undefined : "needs IPv6, and an overlayfs in a mount namespace";
}
