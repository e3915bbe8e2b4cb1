import { which } from "../../interop/command.ts";
import type { Network } from "../../mesh/network.ts";
import { type FileSet, type FolderSubject, HOSTS, type Subject, waitUntil } from "./subject.ts";

/** Where changes are made. */
const CHANGES = "changes";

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
  pullerMaxPendingKiB: 128 * 1024,
};

interface Side {
  readonly home: string;
  readonly id: string;
  readonly address: string;
}

/** Debian's syncthing on both hosts. Each knows only the other one's address, and has no way out. */
export class Syncthing implements Subject, FolderSubject {
  readonly name = "syncthing";
  #changes = 0;

  private constructor(
    readonly sides: readonly Side[],
    readonly children: readonly Deno.ChildProcess[],
    readonly syncs: boolean,
  ) {}

  /** Without `syncs`, its files are not durable when they appear. */
  static async start(network: Network, syncs: boolean): Promise<Syncthing | string> {
    const program = which("syncthing");
    if (program === undefined) return "syncthing is not installed: apt-get install syncthing";
    const sides = await Promise.all(HOSTS.map(async (host): Promise<Side> => {
      const home = `${network.folder}/syncthing-${host}`;
      await Deno.mkdir(`${home}/${CHANGES}`, { recursive: true });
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
    const subject = new Syncthing(sides, children, syncs);
    for (const side of sides) {
      await waitUntil("syncthing is connected", async () => {
        const { connections } = await ask(side, "GET", "system/connections").catch(() => ({}));
        return Object.values(connections ?? {}).some((one) => (one as { connected: boolean }).connected);
      }, 100);
    }
    return subject;
  }

  async change(): Promise<void> {
    const name = `change-${++this.#changes}`;
    const text = `contents ${this.#changes}`;
    const [from, to] = this.sides.map(({ home }) => `${home}/${CHANGES}/${name}`);
    await Deno.writeTextFile(from, text);
    await waitUntil(
      "the change is visible",
      async () => await Deno.readTextFile(to).catch(() => "") === text,
      1,
    );
  }

  get pids(): number[] {
    return this.children.map(({ pid }) => pid);
  }

  async share(name: string, folder: string, count: number): Promise<void> {
    await ask(this.sides[0], "POST", "config/folders", this.#folder(name, folder));
    await waitUntil("syncthing has read the files", async () => {
      const { state, localFiles = 0 } = await this.#state(0, name);
      return state === "idle" && localFiles >= count;
    }, 100);
  }

  async subscribe(name: string, folder: string): Promise<void> {
    await ask(this.sides[1], "POST", "config/folders", this.#folder(name, folder));
  }

  /** Resolves when the second host has at least `count` files, and needs nothing more. */
  async untilCopied(name: string, count: number): Promise<void> {
    await waitUntil(
      "syncthing has the copy",
      async () => {
        const { state, localFiles = 0, needBytes } = await this.#state(1, name);
        return state === "idle" && localFiles >= count && needBytes === 0;
      },
      500,
      30,
    );
  }

  async rescan(name: string): Promise<void> {
    await ask(this.sides[0], "POST", `db/scan?folder=${name}`);
  }

  async offer({ name, folder, count }: FileSet): Promise<boolean> {
    await this.share(name, folder, count);
    return true;
  }

  async copy({ name, bytes }: FileSet): Promise<void> {
    await this.subscribe(name, this.#copyOf(name));
    await waitUntil("syncthing has the copy", async () => {
      const { localBytes, needBytes } = await this.#state(1, name);
      return localBytes >= bytes && needBytes === 0;
    }, 10);
  }

  async drop({ name }: FileSet): Promise<void> {
    await ask(this.sides[1], "DELETE", `config/folders/${name}`);
    await Deno.remove(this.#copyOf(name), { recursive: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.children) child.kill("SIGKILL");
    await Promise.all(this.children.map(({ status }) => status));
  }

  #copyOf(name: string): string {
    return `${this.sides[1].home}/${name}`;
  }

  /** Until the folder is there it has no state. */
  async #state(
    side: number,
    name: string,
  ): Promise<{ state?: string; localFiles?: number; localBytes: number; needBytes: number }> {
    return await ask(this.sides[side], "GET", `db/status?folder=${name}`).catch(() => ({ localBytes: -1 }));
  }

  #folder(id: string, path: string) {
    const devices = this.sides.map(({ id }) => ({ deviceID: id }));
    return { id, path, devices, ...TUNED_FOLDER, disableFsync: !this.syncs };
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
  const devices = sides.map(({ id }) => `<device id="${id}"></device>`).join("");
  return `<configuration version="36">
  <folder id="${CHANGES}" path="${
    sides[own].home
  }/${CHANGES}" type="sendreceive" rescanIntervalS="3600" fsWatcherEnabled="true" fsWatcherDelayS="1">${devices}</folder>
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
