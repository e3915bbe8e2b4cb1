import { type Client, Tree } from "../../9p/mod.ts";
import type { Events } from "../../namespace/mod.ts";
import { ignoreErrno, isWithin, NineError } from "../../os/mod.ts";
import { type Change, type Config, refusal } from "../../node/config/mod.ts";
import { filesInTheWay } from "./in_the_way.ts";
import { Link, type LinkHost } from "./link.ts";
import { checkApart, HISTORY, pathsOf } from "./link_paths.ts";
import type { LinkConfig } from "./settings.ts";
import { MACHINE } from "./sides.ts";

/** Recipes are read again this long after a change in the tree, and now and then for inputs that raise no event. */
const RENEW_AFTER_MS = 300;
const RENEW_EVERY_MS = 60_000;
const NAMES_IN_PLAN = 5;

type WithLinks = Config & { readonly links?: readonly LinkConfig[] };

export interface LinksHost {
  readonly home: string;
  /** Resolves when the node serves clients. */
  readonly started: Promise<void>;
  readonly events: Events;
  readonly folders: LinkHost["folders"];
  readonly report: LinkHost["report"];
  readonly approveRecipe: LinkHost["approveRecipe"];
  connect(): Promise<Client>;
  /** Where volumes are mounted. */
  volumePlaces(): string[];
  createVolume(name: string): Promise<void>;
}

/** The links of a node. */
export class Links {
  readonly #host: LinksHost;
  readonly #forLink: LinkHost;
  readonly #all = new Map<string, Link>();
  #tree: Promise<Tree> | undefined;
  #historyVolume: Promise<void> | undefined;
  #unwatch: (() => void) | undefined;

  constructor(host: LinksHost) {
    this.#host = host;
    this.#forLink = {
      markers: `${host.home}/links.d`,
      tree: () => this.tree(),
      folders: host.folders,
      checkReady: (link) => {
        checkApart(link, this.all.map(({ config }) => config).filter((other) => other !== link), host.home);
        if (!this.hasSource(link)) throw new NineError("ENOENT", noVolume(link));
      },
      makeHistoryVolume: () =>
        this.#historyVolume ??= this.#makeHistoryVolume().finally(() => this.#historyVolume = undefined),
      report: host.report,
      approveRecipe: host.approveRecipe,
    };
  }

  get all(): Link[] {
    return [...this.#all.values()];
  }

  /** A client of the node's owner. Call it only once the node has started. */
  tree(): Promise<Tree> {
    return this.#tree ??= this.#host.connect().then((client) => Tree.attach(client));
  }

  /** Whether the link's volume is here. A recipe may be anywhere. */
  hasSource(link: LinkConfig): boolean {
    const { source } = pathsOf(link);
    return link.recipe !== undefined ||
      this.#host.volumePlaces().some((at) => at !== source && isWithin(source, at));
  }

  async verify(next: WithLinks): Promise<Change[]> {
    const links = next.links ?? [];
    const names = new Set(links.map((link) => pathsOf(link).name));
    const changes = this.all.filter(({ paths }) => !names.has(paths.name)).map(({ config }): Change => (
      { key: "links", action: "remove", text: `unlink ${config.file}; the file stays` }
    ));
    for (const [i, link] of links.entries()) {
      const { name, source } = pathsOf(link);
      const running = this.#all.get(name)?.config;
      const isTwice = links.slice(0, i).some((other) => pathsOf(other).name === name);
      try {
        if (!running || isTwice) checkApart(link, links.filter((other) => other !== link), this.#host.home);
      } catch (thrown) {
        throw refusal(next, ["links", i], thrown);
      }
      const trust = link.trusted ? "without approval" : "only after approval";
      if (!running) {
        const text = `link ${link.file} to ${source}${link.trusted ? `, ${trust}` : ""}${await this.#inTheWay(
          link,
        )}`;
        changes.push({ key: "links", action: "add", text });
      } else if (!running.trusted !== !link.trusted) {
        changes.push({ key: "links", action: "change", text: `change ${link.file} ${trust}` });
      }
    }
    return changes;
  }

  /** Links start in the background, since their volume may come much later. */
  async apply(configs: readonly LinkConfig[]): Promise<void> {
    const wanted = new Map(configs.map((config) => [pathsOf(config).name, config]));
    for (const [name, link] of this.#all) {
      if (wanted.has(name)) continue;
      this.#all.delete(name);
      await link.stop();
    }
    await this.#forgetAllBut(wanted);
    for (const [name, config] of wanted) {
      const running = this.#all.get(name);
      const link = running ?? new Link(config, this.#forLink);
      const isChanged = !running || !running.config.trusted !== !config.trusted;
      link.config = config;
      this.#all.set(name, link);
      // A link keeps its failure for its status, and tries again.
      if (isChanged) this.#host.started.then(() => running ? link.refresh() : link.advance()).catch(() => {});
    }
    this.#unwatch?.();
    this.#unwatch = configs.some(({ recipe }) => recipe !== undefined) ? this.#watchRecipes() : undefined;
  }

  async stop(): Promise<void> {
    this.#unwatch?.();
    await Promise.all(this.all.map((link) => link.stop()));
    await (await this.#tree?.catch(() => undefined))?.client[Symbol.asyncDispose]();
  }

  /** Also for links that were removed while the node was down: with an old index, a missing file would be a deletion. */
  async #forgetAllBut(wanted: ReadonlyMap<string, unknown>): Promise<void> {
    const { markers } = this.#forLink;
    for (const { name } of await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(markers))) ?? []) {
      // A hidden file is a marker that a running link is writing just now.
      if (wanted.has(name) || wanted.size > 0 && name.startsWith(".")) continue;
      await this.#host.folders.forget(name);
      await Deno.remove(`${markers}/${name}`);
    }
    if (wanted.size === 0) await ignoreErrno(["ENOENT"], Deno.remove(markers));
  }

  /** The end of a plan's sentence. */
  async #inTheWay(link: LinkConfig): Promise<string> {
    const { file, source, kept } = pathsOf(link);
    const found = await MACHINE.find(file);
    if (!found) return "";
    const files = this.hasSource(link)
      ? await filesInTheWay(await this.tree(), file, source).catch(() => undefined)
      : undefined;
    if (files === undefined) {
      return `; it exists here, and files that differ will be replaced and kept in ${kept}`;
    }
    if (files.length === 0) return "";
    const names = files.slice(0, NAMES_IN_PLAN).map((below) => link.file + below).join(", ");
    const more = files.length > NAMES_IN_PLAN ? ` and ${files.length - NAMES_IN_PLAN} more` : "";
    return `; in the way, to be replaced and kept in ${kept}: ${names}${more}`;
  }

  #watchRecipes(): () => void {
    const renew = () => {
      soon = undefined;
      for (const link of this.all) if (link.config.recipe !== undefined) link.advance();
    };
    let soon: ReturnType<typeof setTimeout> | undefined;
    const interval = setInterval(() => soon ??= setTimeout(renew), RENEW_EVERY_MS);
    const unlisten = this.#host.events.listen(({ path }) => {
      if (!isWithin(path, `/vol/${HISTORY}`)) soon ??= setTimeout(renew, RENEW_AFTER_MS);
    });
    return () => {
      unlisten();
      clearInterval(interval);
      clearTimeout(soon);
    };
  }

  async #makeHistoryVolume(): Promise<void> {
    if (this.#host.volumePlaces().includes(`/vol/${HISTORY}`)) return;
    await this.#host.createVolume(HISTORY);
    await (await this.tree()).setattr(`/vol/${HISTORY}`, { mode: 0o700 });
  }
}

function noVolume(link: LinkConfig): string {
  const { source } = pathsOf(link);
  const volume = /^\/vol\/([^/]+)\//.exec(source)?.[1];
  return volume === undefined
    ? `${source} is not below a volume's root: name another path with from`
    : `the volume ${volume} is not here yet: see lux9 mesh status. If no node has it, make it with lux9 volume create ${volume}`;
}
