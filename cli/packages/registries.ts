import { setTimeout as sleep } from "node:timers/promises";
import { parse } from "yaml";
import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { order } from "../../faces/client/control/mod.ts";
import { SERVER_ENTRY, type ServerEntry } from "../../node/config/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { repositoryVolume } from "../../node/releases/client/mod.ts";
import { treeStore, type Verified, verifyRepository } from "../../node/releases/repository/mod.ts";
import { Exit } from "../base/exit.ts";
import { homeOf, USUAL_HOME } from "../base/home.ts";
import { connectToNode } from "../base/connect.ts";
import { type RepositoryKind, sourceAt } from "../update/signing/mod.ts";
import { progress } from "../base/terminal/mod.ts";
import { type Pin, pinIn } from "../../node/config/schema/package_pins.ts";

export const REGISTRY: RepositoryKind = { command: "registry", volume: "registry" };
/** The name of the volume `registry`, which needs no `lux9 registry add`. */
const MESH = "mesh";
const ARRIVAL_MS_MAX = 60_000;
const LOOK_MS = 200;

export interface HomeOptions {
  readonly home?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

export interface Installed extends Pin {
  /** Absent for a translator. */
  readonly server?: ServerEntry;
}

interface Keys {
  registries?: Record<string, { source: string; root: string }>;
  translators?: Record<string, string>;
  servers?: Record<string, { module?: string }>;
}

/** Packages are written to the home, so these commands have no `--addr`. */
export function withHomeOption(command: Command): Command {
  return command.option("--home <dir>", `the data directory of the node ${USUAL_HOME}`);
}

/** A node's registries and installed packages, as its configuration had them when it was reached. */
export class Registries implements AsyncDisposable {
  readonly sources: Map<string, { source: string; root: string }>;
  readonly installed: readonly Installed[];

  private constructor(
    readonly tree: Tree,
    readonly home: string,
    { registries, translators, servers }: Keys,
    readonly isDry: boolean,
  ) {
    this.sources = new Map(Object.entries(registries ?? {}));
    const pinned = (name: string, path?: string) =>
      [pinIn(path)].filter((pin) => pin?.name === name) as Pin[];
    this.installed = [
      ...Object.entries(translators ?? {}).flatMap(([name, folder]) => pinned(name, folder)),
      ...Object.entries(servers ?? {}).flatMap(([name, entry]) =>
        pinned(name, entry.module).map((pin) => ({ ...pin, server: SERVER_ENTRY.parse(entry) }))
      ),
    ];
  }

  static async connect({ home, dryRun = false }: HomeOptions): Promise<Registries> {
    await using stack = new AsyncDisposableStack();
    const tree = stack.use(await connectToNode({ home }));
    const made = new Registries(
      tree,
      homeOf(home),
      parse(await tree.readText("/configuration/running.yaml"), { merge: true }) ?? {},
      dryRun,
    );
    stack.move();
    return made;
  }

  /** Those of lux9.yaml, and the mesh's if there is one. */
  async names(): Promise<string[]> {
    const names = [...this.sources.keys()];
    if (names.includes(MESH)) return names;
    const found = await repositoryVolume(this.tree, REGISTRY.volume, { isPinned: false, subscribe: false })
      .catch((thrown) => errnoOf(thrown) !== Errno.EPERM);
    if (found) names.push(MESH);
    if (names.length > 0) return names;
    throw new Exit(
      "failed",
      "There is no registry: lux9 registry add names one, and lux9 registry init makes one",
    );
  }

  /** Verifies a registry's metadata. */
  async open(
    name: string,
    given: { source: string; root?: string } | undefined = this.sources.get(name),
  ): Promise<Verified> {
    if (!given && name !== MESH) {
      throw new Exit("failed", `There is no registry ${name}: lux9 registry add names one`);
    }
    const { source = `volume:${REGISTRY.volume}`, root } = given ?? {};
    try {
      return await verifyRepository({
        source: source.startsWith("volume:")
          ? await this.#volume(source.slice("volume:".length), !!given)
          : sourceAt(source),
        root,
        stateFolder: `${this.home}/registry/trust/${name}`,
        command: "lux9 registry",
      });
    } catch (thrown) {
      throw new NineError(errnoOf(thrown), `Registry ${name}: ${reasonOf(thrown)}`);
    }
  }

  /** Writes a registry and its fingerprint into lux9.yaml. */
  async trust(name: string, root: string, source = `volume:${REGISTRY.volume}`): Promise<void> {
    await this.order("source", name, source, root);
    this.sources.set(name, { source, root });
  }

  order(...words: string[]): Promise<void> {
    return order(this.tree, ["registry", ...words], "/ctl");
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.tree[Symbol.asyncDispose]();
  }

  async #volume(volume: string, isPinned: boolean) {
    for (const untilMs = performance.now() + ARRIVAL_MS_MAX;; await sleep(LOOK_MS)) {
      try {
        const folder = await repositoryVolume(this.tree, volume, { isPinned, subscribe: !this.isDry });
        if (folder === undefined) throw new NineError("ENOENT", `There is no volume ${volume}`);
        return treeStore(this.tree, folder);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.EAGAIN || performance.now() > untilMs) throw thrown;
        progress.tell(`copying the volume ${volume}`);
      }
    }
  }
}
