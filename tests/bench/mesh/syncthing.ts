import { which } from "../../interop/command.ts";
import type { Network } from "../../mesh/network.ts";
import { type FolderSubject, HOSTS, waitUntil } from "./subject.ts";

/** The options that syncthing's page "Configuration Tuning" names, set for speed. A delay of 1 s is the shortest in 1.19. */
const TUNED_FOLDER = {
  fsWatcherDelayS: 1,
  scanProgressIntervalS: -1,
  weakHashThresholdPct: 101,
  caseSensitiveFS: true,
  blockPullOrder: "inOrder",
  copiers: 8,
  hashers: navigator.hardwareConcurrency,
  maxConcurrentWrites: 16,
  disableFsync: true,
  pullerMaxPendingKiB: 128 * 1024,
};

interface Side {
  readonly home: string;
  readonly id: string;
  readonly address: string;
}

/** Debian's syncthing on both hosts. Each knows only the other one's address, and has no way out. */
export class Syncthing implements FolderSubject, AsyncDisposable {
  readonly name = "Syncthing";

  private constructor(
    readonly sides: readonly Side[],
    readonly children: readonly Deno.ChildProcess[],
  ) {}

  static async start(network: Network): Promise<Syncthing> {
    const program = which("syncthing");
    if (program === undefined) throw new Error("syncthing is not installed: apt-get install syncthing");
    const sides = await Promise.all(HOSTS.map(async (host): Promise<Side> => {
      const home = `${network.folder}/syncthing-${host}`;
      await Deno.mkdir(home, { recursive: true });
      const args = ["generate", `--home=${home}`, "--no-default-folder"];
      const { stdout, stderr } = await new Deno.Command(program, { args, env: { HOME: home } }).output();
      const said = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
      const id = /Device ID: (\S+)/.exec(said)?.[1];
      if (id === undefined) throw new Error(`syncthing made no key: ${said}`);
      return { home, id, address: `tcp://${network.address(host)}:22000` };
    }));
    const children: Deno.ChildProcess[] = [];
    for (const [i, { home }] of sides.entries()) {
      await Deno.writeTextFile(`${home}/config.xml`, configOf(sides, i));
      const words = [program, "serve", `--home=${home}`, "--no-browser", "--no-restart", "--no-upgrade"];
      const [command, ...args] = [...network.on(HOSTS[i]), ...words];
      // Otherwise the work is done by a child of this process.
      const env = { HOME: home, STMONITORED: "yes" };
      children.push(new Deno.Command(command, { args, env, stdout: "null", stderr: "null" }).spawn());
    }
    const subject = new Syncthing(sides, children);
    for (const side of sides) {
      await waitUntil("syncthing is connected", async () => {
        const { connections } = await ask(side, "GET", "system/connections").catch(() => ({}));
        return Object.values(connections ?? {}).some((one) => (one as { connected: boolean }).connected);
      }, 100);
    }
    return subject;
  }

  get pids(): number[] {
    return this.children.map(({ pid }) => pid);
  }

  async share(name: string, folder: string, count: number): Promise<void> {
    await ask(this.sides[0], "POST", "config/folders", this.#folder(name, folder));
    await waitUntil("syncthing has read the files", async () => {
      const { state, localFiles = 0 } = await this.#state(name);
      return state === "idle" && localFiles >= count;
    }, 100);
  }

  async subscribe(name: string, folder: string): Promise<void> {
    await ask(this.sides[1], "POST", "config/folders", this.#folder(name, folder));
  }

  async rescan(name: string): Promise<void> {
    await ask(this.sides[0], "POST", `db/scan?folder=${name}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.children) child.kill("SIGKILL");
    await Promise.all(this.children.map(({ status }) => status));
  }

  /** Until the folder is there it has no state. */
  async #state(name: string): Promise<{ state?: string; localFiles?: number }> {
    return await ask(this.sides[0], "GET", `db/status?folder=${name}`).catch(() => ({}));
  }

  #folder(id: string, path: string) {
    const devices = this.sides.map(({ id }) => ({ deviceID: id }));
    return { id, path, devices, ...TUNED_FOLDER };
  }
}

/** Asks the program for what it does for its own web page. */
// deno-lint-ignore no-explicit-any
async function ask({ home }: Side, method: string, what: string, body?: unknown): Promise<any> {
  using client = Deno.createHttpClient({ proxy: { transport: "unix", path: `${home}/gui` } });
  const response = await fetch(`http://localhost/rest/${what}`, {
    client,
    method,
    headers: { "X-API-Key": "bench" },
    ...body !== undefined && { body: JSON.stringify(body) },
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`syncthing, ${method} ${what}: ${response.status} ${text}`);
  return text === "" ? undefined : JSON.parse(text);
}

function configOf(sides: readonly Side[], own: number): string {
  return `<configuration version="36">
  ${
    sides.map(({ id, address }) =>
      `<device id="${id}" compression="never"><address>${address}</address></device>`
    ).join("\n  ")
  }
  <gui enabled="true" tls="false"><address>${sides[own].home}/gui</address><apikey>bench</apikey></gui>
  <options>
    <listenAddress>${sides[own].address}</listenAddress>
    <globalAnnounceEnabled>false</globalAnnounceEnabled>
    <localAnnounceEnabled>false</localAnnounceEnabled>
    <relaysEnabled>false</relaysEnabled>
    <natEnabled>false</natEnabled>
    <reconnectionIntervalS>1</reconnectionIntervalS>
    <startBrowser>false</startBrowser>
    <urAccepted>-1</urAccepted>
    <crashReportingEnabled>false</crashReportingEnabled>
    <autoUpgradeIntervalH>0</autoUpgradeIntervalH>
    <stunServer></stunServer>
    <progressUpdateIntervalS>-1</progressUpdateIntervalS>
    <databaseTuning>large</databaseTuning>
    <setLowPriority>false</setLowPriority>
  </options>
</configuration>
`;
}
