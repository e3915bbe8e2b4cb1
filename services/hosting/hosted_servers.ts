import { isDeepStrictEqual } from "node:util";
import { type Duplex, errnoOf, NineError, reasonOf, type User } from "../../9p/mod.ts";
import { checkGrants } from "../../lib/supervisor/confine/mod.ts";
import {
  type Change,
  type Config,
  isolatedMounts,
  refusal,
  type WantedServer,
  wantedServers,
} from "../../node/config/mod.ts";
import { machineGrants } from "./launch.ts";
import { showInProc } from "./proc_folder.ts";
import { HostedServer } from "./server.ts";
import type { ServerLog } from "./server_log.ts";
import { codeOf } from "./swap/mod.ts";
import { checkCode, checkVersion, hasSource, unnamedCopy, unpin } from "./versions.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

/** The servers of a node, as the configuration in force has them. */
export class HostedServers {
  readonly all = new Map<string, HostedServer>();
  /** Starts each server that `lux9 server add` is adding. `apply` waits for that, so that a failure undoes the configuration. */
  readonly adding = new Map<string, (server: HostedServer) => Promise<void>>();
  /** The logs of the last servers that could not be added. */
  readonly failedLogs = new Map<string, ServerLog>();

  /** `onReady` is called whenever a server has begun to serve. */
  constructor(readonly node: ServiceContext, readonly onReady: () => void) {}

  /** Throws ENOENT. */
  required(name: string): HostedServer {
    const server = this.all.get(name);
    if (server) return server;
    throw new NineError("ENOENT", `There is no server ${JSON.stringify(name)}: lux9 server ls lists them`);
  }

  async verify(next: Config): Promise<Change[]> {
    const wanted = wantedServers(next, this.node.declared.partServers);
    const changes: Change[] = [];
    const add = (action: Change["action"], text: string, stopped?: HostedServer) =>
      changes.push({
        key: "servers",
        action,
        text,
        ...stopped?.entry.builtin === "mem" && { irreversible: "its files are lost" },
      });
    for (const [name, server] of this.all) {
      if (!wanted.has(name)) add("remove", `stop the server ${name}`, server);
    }
    for (const [name, entry] of wanted) {
      const running = this.all.get(name);
      const kept = running?.swaps.recorder.isOutdated(entry) ? codeOf(running.entry) : {};
      const keys = running ? changedKeys(running.entry, { ...entry, ...kept }) : [];
      // The keys that turn a part on describe its options.
      if (running && keys.every((key) => key === "options" && entry.part && entry.liveOptions)) continue;
      if (!running) {
        const at = entry.at ?? entry.part;
        add("add", `start the server ${name} (${sourceOf(entry)})${at ? ` at ${at}` : ""}`);
      } else if (isSwap(running, next, keys)) {
        const digest = !this.#readsSource(entry) && await unnamedCopy(this.node.home, name, entry);
        const code = digest
          ? `the node's copy ${digest} of ${
            sourceOf(entry)
          } (lux9 server swap ${name} reads the source again)`
          : sourceOf(entry) +
            (String(keys) === "version" && entry.version ? `, version ${entry.version}` : "");
        add("change", `swap the server ${name} for ${code}`);
      } else if (needsNewProcess(keys, entry)) {
        add("change", `replace the server ${name}: ${keys.join(", ")}`, running);
      } else add("change", `change the server ${name}: ${keys.join(", ")}`);
      if (running && !needsNewProcess(keys, entry)) continue;
      try {
        await checkGrants(machineGrants(entry, this.node.home), this.node.home, this.node.declared.home);
        await checkCode(this.node.home, name, entry);
        if (this.node.configuration.purpose === "rollback") await checkVersion(this.node.home, name, entry);
      } catch (thrown) {
        const mount = [...isolatedMounts(next)].find(([, other]) => other === name)?.[0];
        const path = mount ? ["mounts", next.mounts.indexOf(mount)] : ["servers", name];
        throw refusal(next, path, thrown, `the server ${name}`);
      }
    }
    return changes;
  }

  /**
   * Throws if a server that worked does not work with its new entry. Only `adding` makes it wait for a new server: another one that cannot
   * start shows in the status. Swaps come first, since undoing them loses no state, as undoing a stop would.
   */
  async apply(config: Config): Promise<void> {
    const wanted = wantedServers(config, this.node.declared.partServers);
    for (const { gate } of this.all.values()) gate?.review();
    const removed = [...this.all.values()].filter(({ name, entry }) =>
      !wanted.has(name) || wanted.get(name)!.part !== entry.part
    );
    const kept = [...this.all.values()].filter((server) => !removed.includes(server));
    const failures: unknown[] = [];
    const onFailure = (thrown: unknown) => {
      if (!this.#isForced) throw thrown;
      failures.push(thrown);
    };
    for (const server of kept) {
      if (config.servers?.[server.name]) await this.#swap(server, wanted.get(server.name)!).catch(onFailure);
    }
    await this.#close(removed);
    const added: HostedServer[] = [];
    for (const [name, entry] of wanted) {
      if (this.all.has(name)) continue;
      if (this.#readsSource(entry)) await unpin(this.node.home, name, entry);
      added.push(this.#add(name, entry));
    }
    for (const server of added.filter(({ entry }) => !entry.lazy)) {
      await this.adding.get(server.name)?.(server);
      server.child.send("need");
    }
    for (const server of kept) {
      // Only a swap changes the code.
      const code = config.servers?.[server.name] && codeOf(server.entry);
      await this.#update(server, { ...wanted.get(server.name)!, ...code }).catch(onFailure);
    }
    if (failures.length > 0) throw failures[0];
  }

  stop(): Promise<void> {
    return this.#close([...this.all.values()]);
  }

  get #isForced(): boolean {
    return this.node.configuration.purpose === "force";
  }

  /** Only a rollback asks for the code that a path had earlier. */
  #readsSource(entry: WantedServer): boolean {
    return this.node.configuration.purpose === "apply" && hasSource(this.node.home, entry);
  }

  /** Gives a server new code, grants or options with its state. If that fails, it goes on as it was. */
  async #swap(server: HostedServer, entry: WantedServer): Promise<void> {
    const { name, swaps } = server;
    const options = { entry, isApplied: true, isUndo: this.#isForced };
    if (!isDeepStrictEqual(swaps.code, codeOf(entry)) && !swaps.recorder.isOutdated(entry)) {
      if (this.#readsSource(entry)) await unpin(this.node.home, name, entry);
      await swaps.swap(() => entry, options).catch((thrown) => {
        // The next node must start the version that can read the state.
        if (options.isUndo) swaps.recorder.write(`server ${name} could not go back`, Promise.resolve());
        throw thrown;
      });
      return;
    }
    if (!server.isWorking) return;
    const keys = changedKeys(server.entry, { ...entry, ...codeOf(server.entry) });
    if (needsNewProcess(keys, entry) || keys.includes("options") && !server.isServing) {
      await swaps.swap(() => swaps.code, { ...options, probationSeconds: 0 });
    } else if (keys.includes("options")) {
      swaps.dropSpare();
      await server.instance!.configure(entry.options ?? {}).catch((thrown) => {
        server.update(server.entry);
        throw new NineError(errnoOf(thrown), `The server ${name} refused its options: ${reasonOf(thrown)}`);
      });
      server.update({ ...server.entry, options: entry.options });
      swaps.keepSpare();
    }
  }

  /** Makes the changes that `#swap` has left, by a restart if they need one. */
  async #update(server: HostedServer, next: WantedServer): Promise<void> {
    const keys = changedKeys(server.entry, next);
    if (keys.length === 0) return;
    const { isServing, swaps, child } = server;
    server.update(next);
    const restarts = needsNewProcess(keys, next);
    if (restarts) swaps.dropSpare();
    if (restarts && child.state.phase.name !== "resting") server.restart();
    swaps.keepSpare();
    if (!next.lazy) child.send("need");
    if (restarts && isServing) await server.whenServing(undefined, 1);
  }

  #add(name: string, entry: WantedServer): HostedServer {
    const server = new HostedServer(name, entry, {
      node: this.node,
      find: (name) => this.all.get(name),
      serveTree: (name, duplex) => this.#serveTree(name, duplex),
      onReady: this.onReady,
    });
    this.all.set(name, server);
    showInProc(server);
    return server;
  }

  /** Each stops before those that it needs. */
  async #close(servers: readonly HostedServer[]): Promise<void> {
    for (let left = servers; left.length > 0;) {
      const needed = left.filter(({ name }) => left.some(({ entry }) => entry.needs?.includes(name)));
      const now = left.filter((server) => !needed.includes(server));
      await Promise.all(now.map((server) => server.close()));
      for (const { name } of now) this.all.delete(name);
      left = needed;
    }
  }

  /** Whatever the server claims, it is `srv:NAME`, within its granted paths. */
  #serveTree(name: string, duplex: Duplex): void {
    const scopes = () => this.all.get(name)?.entry.grants?.tree ?? [];
    const user: User = {
      name: `srv:${name}`,
      groups: new Set(),
      standing: "claimed",
      get scopes() {
        return scopes();
      },
    };
    const listener = { address: user.name, identify: () => user, strict: false };
    this.node.services.started.then(() => this.node.serve(duplex, listener));
  }
}

export function sourceOf({ module, exec, builtin }: WantedServer): string {
  return module ?? exec?.join(" ") ?? `built-in ${builtin}`;
}

function changedKeys(running: WantedServer, next: WantedServer): (keyof WantedServer)[] {
  const keys = Object.keys({ ...running, ...next }) as (keyof WantedServer)[];
  return keys.filter((key) => !isDeepStrictEqual(running[key], next[key]));
}

/** Keys that only the node reads. */
const OF_THE_NODE = ["at", "needs", "lazy", "idleSeconds", "openTo", "spare", "probation"];

function needsNewProcess(changed: readonly string[], { liveOptions }: WantedServer): boolean {
  return changed.some((key) => !OF_THE_NODE.includes(key) && !(liveOptions && key === "options"));
}

function isSwap({ name }: HostedServer, config: Config, changed: readonly string[]): boolean {
  return config.servers?.[name] !== undefined && changed.some((key) => key in codeOf({}));
}
