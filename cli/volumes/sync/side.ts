import { hostname } from "node:os";
import { existsSync, realpathSync, statSync } from "node:fs";
import { Errno, errnoOf, NineError, type Tree } from "../../../9p/mod.ts";
import type { SyncState } from "../../../state/store/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { Exit } from "../../base/exit.ts";
import { checkHome, homeOf } from "../../base/home.ts";
import { type Config, KEYS, readConfig, retentionOf } from "../../../node/config/mod.ts";
import { keyFileOf, socketOf, takeHome, volumeFolder, volumesIn } from "../../../node/home/mod.ts";
import { type ConnectOptions, connectToNode } from "../../base/connect.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { type End, nodeEnd, storeEnd } from "../../../faces/client/conflicts/mod.ts";
import type { Named } from "./pairs.ts";

/** How long a node may finish pending requests after a stop, ms. Then the connection is closed. */
const LAST_MS = 2000;

/** Whether the other side's argument names this side's home or socket. A copy cannot sync with itself. */
export function isSameHome(options: ConnectOptions, other: string): boolean {
  const written = other.replace(/^unix!/, "");
  if (options.addr !== undefined || !existsSync(written)) return false;
  const home = homeOf(options.home);
  if (!existsSync(home)) return false;
  const [own, place] = [home, written].map((path) => realpathSync(path));
  return place === own || place === socketOf(own);
}

/** The copies of one home, or of one node: one side of an exchange. */
export interface Side extends AsyncDisposable {
  /** Its name for the other side and in messages. */
  readonly name: string;
  /** Whether it holds its home, as no node runs there. */
  readonly isHeld: boolean;
  volumes(): Promise<Named[]>;
  end(volume: string): Promise<End>;
  /** A copy's sync state, if it can be read without opening the copy. */
  known(volume: string): Promise<SyncState | undefined>;
}

/**
 * The side that the options of a command name: a node by its address, or a home, whether a node runs on it or not. `signal` ends
 * the wait for a node. With `needsNode`, a home is reached only through its node, and is never locked.
 */
export function ownSide(options: ConnectOptions, signal: AbortSignal, needsNode = false): Promise<Side> {
  return options.addr !== undefined
    ? nodeSide(options, options.addr, signal)
    : homeSide(homeOf(options.home), signal, needsNode);
}

/** The side that an argument names: the folder of a home, a unix socket or an address. */
export function otherSide(text: string, signal: AbortSignal, needsNode = false): Promise<Side> {
  const found = existsSync(text) ? statSync(text) : undefined;
  if (found?.isDirectory()) {
    return homeSide(homeOf(text), signal, needsNode, "an exchange writes to both data directories");
  }
  if (found?.isSocket()) return nodeSide({ addr: `unix!${text}` }, text, signal);
  if (/[!:]/.test(text)) return nodeSide({ addr: text }, text, signal);
  throw new Exit(
    "usage",
    `${
      JSON.stringify(text)
    } is not a data directory, a socket or an address: write a folder, or tcp!HOST!PORT`,
  );
}

async function nodeSide(options: ConnectOptions, name: string, signal: AbortSignal): Promise<Side> {
  const tree = await connectToNode(options, signal);
  let timer: ReturnType<typeof setTimeout> | undefined;
  const stop = () => timer = setTimeout(() => tree.client[Symbol.asyncDispose](), LAST_MS);
  signal.addEventListener("abort", stop, { once: true });
  return {
    name,
    isHeld: false,
    volumes: () => forOwner(name, "/sync", exchanged(tree)),
    end: (volume) => forOwner(name, `/sync/${volume}`, nodeEnd(tree, volume)),
    known: () => Promise.resolve(undefined),
    async [Symbol.asyncDispose]() {
      try {
        await tree[Symbol.asyncDispose]();
      } finally {
        signal.removeEventListener("abort", stop);
        clearTimeout(timer);
      }
    },
  };
}

/** The volumes that the caller may sync. For one that cannot be opened, the node gives only the name. */
async function exchanged(tree: Tree): Promise<Named[]> {
  const names: string[] = [];
  for await (const { name } of tree.list("/sync")) names.push(name);
  const ids = new Map((await volumesOf(tree)).map(({ name, volume }) => [name, volume]));
  return names.sort().map((name) => ({ name, id: ids.get(name) }));
}

/** Explains to other users that only the node's owner may do this. */
async function forOwner<T>(name: string, path: string, asked: Promise<T>): Promise<T> {
  try {
    return await asked;
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EACCES) throw thrown;
    throw new NineError(
      "EACCES",
      `${name} does not let this user open ${path}: only the node's owner may, through the node's own socket ` +
        "or a listener with users=owner",
    );
  }
}

/** `advice` is shown if the home is not writable. */
async function homeSide(
  home: string,
  signal: AbortSignal,
  needsNode: boolean,
  advice?: string,
): Promise<Side> {
  const name = `${hostname()}:${home}`;
  checkHome(home);
  if (needsNode) return await nodeSide({ home }, name, signal);
  const taken = await takeHome(home, advice);
  if (taken.by === "command") throw taken.busy;
  // A running node holds the volumes.
  if (taken.by === "node") return await nodeSide({ home }, name, signal);
  const { lock } = taken;
  const stores = new Map<string, Promise<VolumeStore>>();
  const open = async (volume: string) => {
    const { VolumeStore } = await import("../../../state/volume/mod.ts");
    const config = await checkedConfig(home);
    const { copies, merge } = config;
    const retention = retentionOf(config, volume);
    const folder = volumeFolder(home, volume);
    if (!existsSync(folder)) throw new NineError("ENOENT", `${home} has no volume ${volume}`);
    return await VolumeStore.open(folder, { copies, merge, retention, keyFile: keyFileOf(home) });
  };
  return {
    name,
    isHeld: true,
    async volumes() {
      const { volumeIdAt } = await import("../../../state/volume/mod.ts");
      return volumesIn(home).map((name) => ({ name, id: volumeIdAt(volumeFolder(home, name)) }));
    },
    async end(volume) {
      // More than one exchange may begin at a time.
      let store = stores.get(volume);
      if (store === undefined) stores.set(volume, store = open(volume));
      try {
        return await storeEnd(await store);
      } catch (thrown) {
        if ((await Promise.allSettled([store]))[0].status === "rejected") stores.delete(volume);
        throw thrown;
      }
    },
    async known(volume) {
      const folder = volumeFolder(home, volume);
      if (stores.has(volume) || !existsSync(folder)) return undefined;
      const { knownAtRest } = await import("../../../state/volume/mod.ts");
      return knownAtRest(folder);
    },
    async [Symbol.asyncDispose]() {
      for (const store of stores.values()) await (await store).close();
      lock.release();
    },
  };
}

/** A misspelt `retention` must not pass, so the services are loaded if the file has a key that only they may know. */
async function checkedConfig(home: string): Promise<Config> {
  try {
    return readConfig(home, KEYS);
  } catch {
    const { SERVICE_KEYS }: typeof import("../../../services/mod.ts") = await import(
      import.meta.resolve("../../../services/mod.ts")
    );
    return readConfig(home, SERVICE_KEYS);
  }
}
