import { isDeepStrictEqual } from "node:util";
import { type Duplex, NineError, type User } from "../../9p/mod.ts";
import { checkGrants } from "../../supervisor/confine/mod.ts";
import {
  type Change,
  type Config,
  isolatedMounts,
  refusal,
  type WantedServer,
  wantedServers,
} from "../config/mod.ts";
import type { Hosting } from "./hosting.ts";
import { machineGrants } from "./launch.ts";
import { showInProc } from "./proc_folder.ts";
import { HostedServer } from "./server.ts";
import { codeOf } from "./swap/mod.ts";
import { checkCode, unnamedCopy } from "./versions.ts";

/** The servers of a node, as the configuration in force has them. */
export class HostedServers {
  readonly all = new Map<string, HostedServer>();

  /** `onReady` is called whenever a server has begun to serve. */
  constructor(readonly node: Hosting, readonly onReady: () => void) {}

  /** Throws ENOENT. */
  required(name: string): HostedServer {
    const server = this.all.get(name);
    if (server) return server;
    throw new NineError("ENOENT", `There is no server ${JSON.stringify(name)}: lux9 server ls lists them`);
  }

  async verify(next: Config): Promise<Change[]> {
    const wanted = wantedServers(next);
    const changes: Change[] = [];
    const add = (action: Change["action"], text: string, stopped?: HostedServer) =>
      changes.push({
        ...{ key: "servers", action, text },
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
        const digest = await unnamedCopy(this.node.home, name, entry);
        const code = digest
          ? `the node's copy ${digest} of ${
            sourceOf(entry)
          } (lux9 server swap ${name} reads the source again)`
          : sourceOf(entry);
        add("change", `swap the server ${name} for ${code}`);
      } else if (needsNewProcess(keys, entry)) {
        add("change", `replace the server ${name}: ${keys.join(", ")}`, running);
      } else add("change", `change the server ${name}: ${keys.join(", ")}`);
      if (running && !needsNewProcess(keys, entry)) continue;
      try {
        await checkGrants(machineGrants(entry, this.node.home), this.node.home);
        await checkCode(this.node.home, name, entry);
      } catch (thrown) {
        const mount = [...isolatedMounts(next)].find(([, other]) => other === name)?.[0];
        const path = mount ? ["mounts", next.mounts.indexOf(mount)] : ["servers", name];
        throw refusal(next, path, thrown, `the server ${name}`);
      }
    }
    return changes;
  }

  /** Does not wait for a server to start: one that cannot shows in the status. It waits for swaps, and throws if one fails. */
  async apply(config: Config): Promise<void> {
    const wanted = wantedServers(config);
    for (const { gate } of this.all.values()) gate?.review();
    await this.#close(
      [...this.all.values()].filter(({ name, entry }) =>
        !wanted.has(name) || wanted.get(name)!.part !== entry.part
      ),
    );
    const changed: HostedServer[] = [];
    /** Their code stays, but their rights or options need a new process. */
    const renewed: HostedServer[] = [];
    /** With the entry that the old version runs under. */
    const swapped = new Map<HostedServer, WantedServer>();
    for (const [name, entry] of wanted) {
      const running = this.all.get(name);
      if (running === undefined) {
        changed.push(this.#add(name, entry));
        continue;
      }
      const swaps = isSwap(running, config, changedKeys({ ...entry, ...running.swaps.code }, entry));
      if (swaps && !running.swaps.recorder.isOutdated(entry)) swapped.set(running, running.entry);
      // Only a swap changes the code.
      const next = { ...entry, ...config.servers?.[name] && codeOf(running.entry) };
      const keys = changedKeys(running.entry, next);
      if (keys.length === 0) continue;
      running.update(next);
      if (needsNewProcess(keys, next)) running.swaps.dropSpare();
      const restarts = needsNewProcess(keys, next) && !swapped.has(running);
      if (restarts && running.isServing && config.servers?.[name]) renewed.push(running);
      else if (restarts && running.child.state.phase.name !== "resting") running.restart();
      running.swaps.keepSpare();
      changed.push(running);
    }
    for (const server of changed) if (!server.entry.lazy) server.child.send("need");
    for (const server of renewed) {
      // A server must not keep a right by making the swap fail.
      await server.swaps.swap(() => server.swaps.code, { isApplied: true, probationSeconds: 0 })
        .catch(() => server.restart());
    }
    for (const server of swapped.keys()) {
      await server.swaps.swap(() => wanted.get(server.name)!, { isApplied: true }).catch((thrown) => {
        // Otherwise undoing this configuration would restart the servers that were not swapped.
        for (const [other, entry] of swapped) other.update({ ...entry, ...other.swaps.code });
        throw thrown;
      });
      swapped.delete(server);
    }
  }

  stop(): Promise<void> {
    return this.#close([...this.all.values()]);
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

export function changedKeys(running: WantedServer, next: WantedServer): (keyof WantedServer)[] {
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
