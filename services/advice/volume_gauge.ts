import { within } from "../../lib/async/pause.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { type CopyFacts, copyGap, type FolderFacts, type Gap } from "../../lib/stages/mod.ts";
import { damageNoteOf } from "../../state/guard/mod.ts";
import type { IndexReader } from "../../state/store/mod.ts";
import { COPY_DAYS, type VolumeStore } from "../../state/volume/mod.ts";
import { DAY_MS } from "./checks/check.ts";
import type { VolumeHealth } from "./health.ts";
import { namesTo } from "./names_to.ts";
import { OuterBackupsGauge } from "./outer_backups.ts";
import { thinHealth } from "./thin_health.ts";

export type GaugedStore = Pick<
  VolumeStore,
  | "cache"
  | "folder"
  | "hasStuckWrites"
  | "index"
  | "isFull"
  | "log"
  | "lag"
  | "report"
  | "state"
  | "syncedFolders"
  | "thin"
>;
type Membership = RunningMesh["kept"];

/** So many conflict files are dated, and the oldest of them are named. */
const DATED_MAX = 1000;
const NAMED_MAX = 20;
/** Up to this many names, a volume is counted at each look. A larger one takes at most 1 % of the time. */
const COUNTED_NAMES_MAX = 100_000;
/** Scanning this many names takes a few milliseconds. */
const QUICK_NAMES_MAX = 10_000;
const PAUSE_FACTOR = 100;
const HISTORY_MS = 2000;
/** `lux9 sync` names a copy by its home or address. A mesh uses the member's name, which has none of these characters. */
const HOME_OR_ADDRESS = /[:!/]/;

/** Measures one volume by its index. */
export class VolumeGauge {
  /** The members that have a claim in a vault. One that is away may have got its bound after its last news. */
  claimants: readonly string[] = [];
  readonly outerBackups = new OuterBackupsGauge();
  #counts: Pick<VolumeHealth, "names" | "contentBytes" | "folderBytes"> | undefined;
  #conflicts: Pick<VolumeHealth, "conflicts" | "oldestConflicts"> | undefined;
  #countedUntilMs = 0;
  #history: { contentBytes: number; untilMs: number; bytes: Promise<number | undefined> } | undefined;

  /** `holder` has the facts of the mesh about a member's copy. */
  constructor(
    readonly store: GaugedStore,
    readonly holder: (member: string) => Pick<CopyFacts, "contents"> & { isAway: boolean },
  ) {}

  /** `place` is where the volume is mounted. */
  async measure(
    place: string | undefined,
    mesh: Membership | undefined,
    withHistory: boolean,
  ): Promise<Omit<VolumeHealth, "name" | "at">> {
    const counts = this.#count();
    this.#conflicts = conflictsOf(this.store.index, place);
    const facts = { ...counts, ...this.#copies(mesh), ...this.#conflicts };
    const historyBytes = withHistory ? await this.#historyBytes(counts.contentBytes) : undefined;
    return { ...facts, ...historyBytes !== undefined && { historyBytes } };
  }

  /** A large volume is not scanned: it has the figures of the last `measure`, or none. */
  measureQuickly(
    place: string | undefined,
    mesh: Membership | undefined,
  ): Omit<VolumeHealth, "name" | "at"> | undefined {
    if (this.store.index.lastEid() <= QUICK_NAMES_MAX) {
      this.#count();
      this.#conflicts = conflictsOf(this.store.index, place);
    }
    return this.#counts && this.#conflicts && { ...this.#counts, ...this.#copies(mesh), ...this.#conflicts };
  }

  damage(): VolumeHealth["damage"] {
    return damageNoteOf(this.store.folder);
  }

  thinHealth(place: string | undefined, folders: readonly FolderFacts[]): ReturnType<typeof thinHealth> {
    return thinHealth(this.store, place, folders);
  }

  #count(): Pick<VolumeHealth, "names" | "contentBytes" | "folderBytes"> {
    const beganMs = performance.now();
    if (this.#counts && beganMs < this.#countedUntilMs) return this.#counts;
    const { names, contentBytes, folderBytes } = this.store.index.counts();
    if (names > COUNTED_NAMES_MAX) {
      this.#countedUntilMs = beganMs + (performance.now() - beganMs) * PAUSE_FACTOR;
    }
    return this.#counts = { names, contentBytes, ...folderBytes !== undefined && { folderBytes } };
  }

  #copies(mesh: Membership | undefined): Pick<VolumeHealth, "otherCopies" | "gaps" | "shared" | "keptBy"> {
    const id = this.store.index.meta("volume");
    const shared = mesh?.membership.volumes.values().find(({ volume, holders }) =>
      volume === id && holders.has(mesh.key)
    );
    const [own, ...copies] = this.store.index.copies(
      Date.now() / 1000,
      (this.store.state.options.copyDays ?? COPY_DAYS) * DAY_MS / 1000,
    );
    const signers = [...mesh?.membership.volumeKeys ?? []];
    const memberOf = (key: string) => signers.find(([signer]) => signer.startsWith(key))?.[1];
    const behindMs = (news: typeof copies) =>
      Math.min(...news.map(({ behind, seen }) => behind === 0 ? 0 : Date.now() - Date.parse(seen)));
    if (!mesh || !shared) {
      // A copy from a share that has ended gets no changes, and may be on demand or deleted.
      const others = copies.filter(({ key, name, isLeftOut }) =>
        key !== own?.key && !isLeftOut && (name ? HOME_OR_ADDRESS.test(name) : memberOf(key) === undefined)
      );
      return this.#judge([...Map.groupBy(others, ({ key }) => key)].map(([key, news]) => (
        {
          name: news[0].name || key,
          // A copy that is known only through a vault has no name. It may be bounded too, or the lost one.
          contents: news[0].isOnDemand
            ? "on-demand"
            : !news[0].name && this.store.cache.isBounded
            ? undefined
            : "whole",
          behindMs: behindMs(news),
        }
      )));
    }
    const newsOf = Map.groupBy(copies, ({ key }) => memberOf(key));
    // A node that has lost the share keeps its old files, but gets no new ones.
    const members = mesh.membersWithAccess(shared).filter(({ key }) => key !== mesh.key);
    const candidates = members.filter(({ key, only }) => !only && !shared.holders.has(key));
    return {
      ...this.#judge(
        members.filter(({ key }) => shared.holders.has(key)).map(({ key, name }) => {
          const { contents, isAway } = this.holder(key);
          const news = newsOf.get(key);
          return {
            node: name,
            contents: isAway && this.claimants.includes(name) ? "bounded" : contents,
            behindMs: isAway && news ? behindMs(news) : 0,
          };
        }),
      ),
      keptBy: members.filter(({ key }) => shared.holders.has(key)).map(({ name }) => name),
      shared: { name: shared.name, candidates: candidates.map(({ name }) => name) },
    };
  }

  #judge(copies: readonly CopyFacts[]): Pick<VolumeHealth, "otherCopies" | "gaps"> {
    const gaps = copies.flatMap((copy) => copyGap(copy) ?? []);
    const own: Gap[] = this.store.index.meta("contents") === "on-demand"
      ? [{ stage: "volume", state: "on-demand" }]
      : [];
    return { otherCopies: copies.length - gaps.length, gaps: [...own, ...gaps] };
  }

  /** The Worker reads the whole index for this, so the answer is kept until contents go, or a minute after they grew. */
  async #historyBytes(contentBytes: number): Promise<number | undefined> {
    const last = this.#history;
    const isKept = last &&
      (contentBytes === last.contentBytes ||
        contentBytes > last.contentBytes && performance.now() < last.untilMs);
    if (!isKept) {
      const bytes = this.store.report("usage", []).then(({ history }) => history, () => {
        this.#history = undefined;
        return undefined;
      });
      this.#history = { contentBytes, untilMs: performance.now() + 60_000, bytes };
    }
    return await within(HISTORY_MS, this.#history!.bytes) ?? undefined;
  }
}

function conflictsOf(
  index: IndexReader,
  place: string | undefined,
): Pick<VolumeHealth, "conflicts" | "oldestConflicts"> {
  const files = index.conflictFiles();
  if (place === undefined) return { conflicts: files.length, oldestConflicts: [] };
  const dated = files.slice(0, DATED_MAX).flatMap((file) => {
    // The list of a large volume may be some seconds old.
    const node = index.edge(file.parent, file.name) && index.node(file.ino);
    return node ? [{ ...file, writtenMs: node.mtime.sec * 1000 }] : [];
  });
  const oldest = dated.sort((a, b) => a.writtenMs - b.writtenMs).slice(0, NAMED_MAX);
  return {
    conflicts: files.length,
    oldestConflicts: oldest.map(({ parent, name, writtenMs }) => (
      { path: [place.replace(/\/$/, ""), ...namesTo(index, parent), name].join("/"), writtenMs }
    )),
  };
}
