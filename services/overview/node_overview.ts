import { type Duplex, type Listener, NineError, Tree, type User } from "../../9p/mod.ts";
import { markMissing, ShareLinks } from "../../faces/access/mod.ts";
import { order } from "../../faces/client/control/mod.ts";
import { splitWords } from "../../lib/text/words.ts";
import type { Config } from "../../node/config/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { ownClient } from "../../node/service/own_client.ts";
import type { FolderRow } from "../folders/settings.ts";
import type { Overview } from "./line.ts";
import type { Facts } from "./facts.ts";
import { overviewOf } from "./overview_of.ts";
import { reportReader } from "./read_overview.ts";
import { nodeMetrics } from "./metrics.ts";
import { type Problems, problemsOf } from "./problems.ts";
import { refill } from "./refill.ts";
import { serverStates } from "./server_states.ts";
import { syncedPaths } from "./synced_paths.ts";

interface Host {
  readonly home: string;
  readonly owner: User;
  serve(duplex: Duplex, who: Listener): void;
  isInMesh(): boolean;
  places(): Pick<Facts, "volumes" | "unmounted" | "served">;
  servers(): Config["servers"];
  vaults(isPassive?: boolean): Promise<Facts["vaults"]>;
  deadDenials(): Promise<string[]>;
  passiveMesh(): Promise<Facts["mesh"]>;
  passiveAdvice(): Promise<Pick<Facts, "health" | "advice">>;
}

/** The contents of `/overview.json` and `/metrics`, and the lines of `/overview.ctl`. The caller checks the access. */
export class NodeOverview {
  #succeeded = new Map<string, string | undefined>();

  #metrics: Promise<string> | undefined;

  constructor(readonly host: Host) {}

  read(): Promise<Overview> {
    const { host } = this;
    return this.#asOwner(async (tree) => {
      const { read, failures } = reportReader(tree);
      const links = new ShareLinks(httpFolder(host.home));
      // In the order in which a change travels, so that it cannot slip between two reports.
      const overview = overviewOf({
        ...await this.#holdersOfData(tree, await read("/folders.json")),
        health: await read("/health.json"),
        mesh: host.isInMesh() ? await read("/mesh/status.json") : undefined,
        vaults: await host.vaults(),
        status: await read("/status.json"),
        advice: await read("/advice.json"),
        links: await markMissing(tree, links.list(), links),
        deadDenials: await host.deadDenials(),
        succeeded: this.#succeeded,
        failures,
      });
      this.#succeeded = new Map(
        overview.lines.filter(({ kind }) => kind === "folder" || kind === "node").map((
          one,
        ) => [one.name, one.succeeded]),
      );
      return overview;
    });
  }

  /** Scrapes that overlap share one measurement. */
  metrics(): Promise<string> {
    return this.#metrics ??= this.#passiveFacts()
      .then((facts) => nodeMetrics(facts, overviewOf(facts)))
      .finally(() => this.#metrics = undefined);
  }

  /** `known` are the ids of earlier problems. Members are dialled only if one of those is about a member that is there. */
  async problems(known: readonly string[]): Promise<Problems> {
    let facts = await this.#passiveFacts();
    if (facts.mesh?.members.some(({ name, way }) => way !== "away" && known.includes(`node:${name}`))) {
      facts = {
        ...facts,
        mesh: JSON.parse(await this.#asOwner((tree) => tree.readText("/mesh/status.json"))),
      };
    }
    return problemsOf(overviewOf(facts).lines, facts);
  }

  /** The facts that this node has without dialling a member or a bucket. */
  #passiveFacts(): Promise<Facts> {
    const { host } = this;
    return this.#asOwner(async (tree): Promise<Facts> => {
      const { read, failures } = reportReader(tree);
      return {
        ...await this.#holdersOfData(tree, await read("/folders.json")),
        mesh: await read("/mesh/status.json", host.passiveMesh),
        vaults: await read("/vaults.json", () => host.vaults(true)),
        ...await read("/health.json", host.passiveAdvice),
        status: await read("/status.json"),
        deadDenials: await host.deadDenials(),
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

  /** The part of `/folders.ctl` that a token may use: no line makes the node sync another directory of the machine. */
  command(line: string): Promise<void> {
    const [verb, folder, ...rest] = splitWords(line);
    if (verb === "refill" && folder && rest.length === 0) {
      return this.#asOwner((tree) => refill(tree, folder));
    }
    const isDecision = verb === "confirm" || verb === "revert";
    if (
      !folder || !isDecision && verb !== "pause" && verb !== "resume" || rest.length !== Number(isDecision)
    ) {
      throw new NineError(
        "EINVAL",
        "The lines are: pause, resume or refill FOLDER, and confirm or revert FOLDER COUNT",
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
