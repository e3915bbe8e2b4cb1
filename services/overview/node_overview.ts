import { type Duplex, type Listener, NineError, Tree, type User } from "../../9p/mod.ts";
import { markMissing, ShareLinks } from "../../faces/access/mod.ts";
import { order, readErrors } from "../../faces/client/control/mod.ts";
import type { Advice } from "../../faces/client/advice/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { splitWords } from "../../lib/text/words.ts";
import type { Config } from "../../node/config/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { ownClient } from "../../node/service/own_client.ts";
import { dataFolder } from "../../node/users/mod.ts";
import { joinPath } from "../../os/mod.ts";
import { type Effort, type Health, observe } from "../advice/mod.ts";
import type { FolderRow } from "../folders/settings.ts";
import type { Judgement } from "./line.ts";
import type { Fleet, FleetHost } from "./fleet/fleet.ts";
import { type NodeVerdict, withFleetProblems } from "./fleet/node_verdict.ts";
import { dismiss } from "./kept_texts.ts";
import { Mutes } from "./mutes.ts";
import type { Facts } from "./facts.ts";
import { overviewOf } from "./overview_of.ts";
import { reportReader } from "./read_overview.ts";
import { nodeMetrics } from "./metrics.ts";
import { type Problems, problemsOf } from "./problems.ts";
import { refill } from "./refill.ts";
import { serverStates } from "./server_states.ts";
import { syncedPaths } from "./synced_paths.ts";

interface Host extends Pick<FleetHost, "mesh" | "version" | "voters"> {
  readonly home: string;
  readonly owner: User;
  serve(duplex: Duplex, who: Listener): void;
  places(): Pick<Facts, "volumes" | "unmounted" | "served">;
  servers(): Config["servers"];
  vaults(effort: Effort): Promise<Facts["vaults"]>;
  deadDenials(): Promise<string[]>;
  passiveMesh(): Promise<Facts["mesh"]>;
  health(effort: Effort): Promise<Health>;
}

/** How long a count waits for the folders. */
const QUICK_MS = 100;
/** A scrape asks the members again if their reports are this old. */
const SCRAPED_REPORT_MS = 120_000;

/** A node that is in no mesh loads nothing of one. */
const loadFleet = (): Promise<typeof import("./fleet/fleet.ts")> =>
  import(import.meta.resolve("./fleet/fleet.ts"));

/** The contents of `/overview.json`, `/advice` and `/metrics`, and the lines of `/overview.ctl`. The caller checks the access. */
export class NodeOverview {
  readonly mutes: Mutes;
  readonly fleet = new AtFirstUse<Fleet>(async () =>
    new (await loadFleet()).Fleet({
      ...this.host,
      problems: (known) => this.#ownProblems(known),
      muted: () => this.mutes.read(),
    })
  );
  #succeeded = new Map<string, string | undefined>();
  #metrics: Promise<string> | undefined;

  constructor(readonly host: Host) {
    this.mutes = new Mutes(host.home, () => host.mesh()?.kept.members.map(({ name }) => name) ?? []);
  }

  async read(): Promise<Judgement> {
    const overview = overviewOf({ ...await this.#facts("thorough"), succeeded: this.#succeeded });
    const stages = overview.lines.filter(({ kind }) => kind === "folder" || kind === "node");
    this.#succeeded = new Map(stages.map((one) => [one.name, one.succeeded]));
    return overview;
  }

  async advice(): Promise<Advice> {
    const { advice, home } = await this.read();
    return { ...advice, home };
  }

  async adviceText(): Promise<string> {
    return (await this.advice()).findings.flatMap(({ id, severity, summary, evidence, remedy }) => [
      `${severity} ${id}: ${summary}`,
      ...evidence.map((line) => `  ${line}`),
      `  ${remedy.on ?? ""}$ ${remedy.command}`,
    ]).map((line) => `${escapeText(line)}\n`).join("");
  }

  /** The number of findings by the facts that are at hand: it opens no volume, and asks no other node. */
  async count(): Promise<number> {
    return overviewOf(await this.#facts("quick")).advice.findings.length;
  }

  /** Scrapes that overlap share one measurement. */
  metrics(): Promise<string> {
    return this.#metrics ??= Promise.all([this.#facts("passive"), this.#watched(SCRAPED_REPORT_MS)])
      .then(([facts, nodes]) => nodeMetrics(facts, overviewOf(facts), nodes))
      .finally(() => this.#metrics = undefined);
  }

  /** For notifications. An admin also has the problems of the members, from reports that are at most `ageMsMax` old. */
  async problems(known: readonly string[], ageMsMax: number): Promise<Problems> {
    return withFleetProblems(...await Promise.all([this.#ownProblems(known), this.#watched(ageMsMax)]));
  }

  async #watched(ageMsMax: number): Promise<NodeVerdict[]> {
    return this.host.mesh() ? await (await this.fleet.get()).watched(ageMsMax) : [];
  }

  /** `known` are the ids of earlier problems. Members are dialled only if one of those is about a member that is there. */
  async #ownProblems(known: readonly string[]): Promise<Problems> {
    let facts = await this.#facts("passive");
    if (facts.mesh?.members.some(({ name, way }) => way !== "away" && known.includes(`node:${name}`))) {
      facts = {
        ...facts,
        mesh: JSON.parse(await this.#asOwner((tree) => tree.readText("/mesh/status.json"))),
      };
    }
    return problemsOf(overviewOf(facts).lines, facts);
  }

  /** Only a thorough look dials members and buckets. Monitoring runs unasked, and so is passive. */
  #facts(effort: Effort): Promise<Facts> {
    const { host } = this;
    const isQuick = effort === "quick";
    return this.#asOwner(async (tree): Promise<Facts> => {
      const { read, failures } = reportReader(tree);
      // In the order in which a change travels, so that it cannot slip between two reports.
      const rows = read<FolderRow[]>("/folders.json");
      const holders = isQuick
        ? { folders: await within(QUICK_MS, rows) }
        : await this.#holdersOfData(tree, await rows);
      const health = await read("/health.json", () => host.health(effort));
      const mesh = host.mesh() && !isQuick
        ? await read("/mesh/status.json", effort === "passive" ? host.passiveMesh : undefined)
        : undefined;
      const vaults = await read("/vaults.json", () => host.vaults(effort));
      const errors = await read("/log/errors", () => readErrors(tree));
      const links = new ShareLinks(httpFolder(host.home));
      return {
        ...holders,
        health,
        mesh,
        vaults,
        status: await read("/status.json"),
        checked: observe(health && errors && { health, errors, nowMs: Date.now() }),
        muted: await read("/advice", () => this.mutes.read()),
        links: effort === "thorough" ? await markMissing(tree, links.list(), links) : [],
        deadDenials: isQuick ? [] : await host.deadDenials(),
        home: host.home === joinPath(dataFolder() ?? "/", "lux9") ? undefined : host.home,
        failures,
      };
    });
  }

  async #holdersOfData(tree: Tree, folders: Facts["folders"]): Promise<Omit<Facts, "failures">> {
    const { host } = this;
    const places = host.places();
    const servers = await serverStates(host.home, host.servers());
    const paths = [...places.served ?? [], ...servers.flatMap(({ writtenPaths }) => writtenPaths)];
    return { ...places, servers, folders, syncedPaths: await syncedPaths(tree, paths, folders) };
  }

  /** Dismisses refused saves, and is the part of `/folders.ctl` that a token may use: no line makes the node sync another directory of the machine. */
  command(line: string): Promise<void> {
    const [verb, folder, ...rest] = splitWords(line);
    if (verb === "dismiss" && folder && rest.length === 0) {
      return this.#asOwner((tree) => dismiss(tree, folder, this.host.servers()));
    }
    if (verb === "refill" && folder && rest.length === 0) {
      return this.#asOwner((tree) => refill(tree, folder));
    }
    const isDecision = verb === "confirm" || verb === "revert";
    if (
      !folder || !isDecision && verb !== "pause" && verb !== "resume" || rest.length !== Number(isDecision)
    ) {
      throw new NineError(
        "EINVAL",
        "The lines are: pause, resume or refill FOLDER, confirm or revert FOLDER COUNT, and dismiss NAME",
      );
    }
    return this.#asOwner(async (tree) => {
      if (isDecision) {
        const rows: FolderRow[] = JSON.parse(await tree.readText("/folders.json"));
        const row = rows.find((row) => row.folder === folder);
        // For a missing folder, `confirm` would accept any directory at its path.
        if (row === undefined || undecidedFiles(row) !== Number(rest[0])) {
          throw new NineError(
            "EINVAL",
            `${folder} holds no deletion of ${rest[0]} files now: look at it again`,
          );
        }
      }
      await order(tree, [verb, folder], "/folders.ctl");
    });
  }

  async #asOwner<T>(act: (tree: Tree) => Promise<T>): Promise<T> {
    await using client = await ownClient(this.host, "overview", this.host.owner);
    return await act(await Tree.attach(client, { uname: this.host.owner.name }));
  }
}

/** The number of files in a held deletion, or of the old files that a folder holds. A token decides nothing else. */
function undecidedFiles({ state, deletions, question, unconfirmed }: FolderRow): number | undefined {
  if (state === "held") return deletions.folder + deletions.tree;
  return question === "send deleted" ? unconfirmed : undefined;
}
