import { readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { User } from "../../9p/mod.ts";
import { isLive, Tokens } from "../../faces/access/mod.ts";
import type { VersionDifference } from "../../faces/client/modules/mod.ts";
import { within } from "../../lib/async/pause.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { type CopyFacts, type FolderFacts, folderGap } from "../../lib/stages/mod.ts";
import { roomAt } from "../../state/disk/mod.ts";
import { children } from "../../lib/supervisor/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { certificatesOf } from "./certificates_of.ts";
import { isShort } from "./checks/disk_filling.ts";
import { type DiskSample, withSample } from "./disk_samples.ts";
import { lossPerDay } from "./disk_trend.ts";
import type {
  Crashes,
  DiskHealth,
  Health,
  MeshHealth,
  OuterBackups,
  QuorumHealth,
  TokenHealth,
  VolumeHealth,
} from "./health.ts";
import type { GaugedStore, VolumeGauge } from "./volume_gauge.ts";
import type { VotersStatus } from "../../mesh/consensus/agreed/mod.ts";
import type { NestedFolder } from "../folders/mod.ts";
import type { VaultRow } from "../vaults/mod.ts";
import { isSecondCopy, vaultGap } from "../vaults/vault_verdict.ts";
import { leftBy } from "./left_volume.ts";
import { metadataOf } from "./metadata_of.ts";
import { tokensRestoredMs } from "./restored_tokens.ts";

/** The parts of a node that are measured. */
export interface Gauged {
  readonly home: string;
  readonly owner: User;
  diskSamples(): readonly DiskSample[];
  /** `store` opens the volume if it is not open. */
  volumes(): { name: string; at: string[]; isOpen: boolean; store(): Promise<GaugedStore> }[];
  /** A quick list looks at no disk. */
  vaults(isQuick: boolean): Promise<VaultRow[]>;
  foldersOf(volume: string): Promise<FolderFacts[]>;
  nestedFoldersOf(volume: string): Promise<NestedFolder[]>;
  secondCopiesOf(volume: string, at: readonly string[]): Promise<VolumeHealth["secondCopies"]>;
  hasLocalFiles(volume: string): Promise<boolean>;
  contentsOn(volume: string, member: string): CopyFacts["contents"];
  mesh(): RunningMesh | undefined;
  voters(): VotersStatus | undefined;
  takesUpdates(): boolean;
  translatorDifferences(isQuick: boolean): Promise<VersionDifference[]>;
  isServer(child: object): boolean;
  httpListeners(): readonly string[];
  hasUnappliedEdits(): boolean;
  unseenNotes(): Health["unseenNotes"];
  hiddenOutputs(): Promise<string[]>;
}

/** How long a measurement waits for a volume's index to catch up with its log. */
const LAG_MS = 1000;
/** How long a quick one waits for the folders. */
const QUICK_MS = 100;

/** A quick measurement leaves out the volumes that would take time. A passive one covers all, but asks no other node and no vault. */
export type Effort = "thorough" | "passive" | "quick";

/** Returns the function that measures a node. */
export function healthGauge(node: Gauged): (effort: Effort) => Promise<Health> {
  const gauges = new WeakMap<GaugedStore, VolumeGauge>();
  return async (effort) => {
    const isQuick = effort === "quick";
    const { home } = node;
    const disk = diskOf(node);
    const mesh = node.mesh();
    const allVaults = await node.vaults(effort !== "thorough");
    const goodVaultsOf = (name: string): number =>
      allVaults.filter((row) => row.volume === name && isSecondCopy(row)).length;
    const volumes = await Promise.all(
      node.volumes().map(async ({ name, at, isOpen, store: open }) => {
        if (isQuick && !isOpen) return [];
        // A volume that is being removed, or cannot be opened, has nothing to measure.
        const opening = open().catch(() => undefined);
        const store = await (isQuick ? within(0, opening) : opening);
        if (store === undefined) return [];
        const lag = !isQuick && store.lag();
        if (lag) await within(LAG_MS, lag);
        // It brings the modules of volumes, which a node without any has not loaded.
        const { VolumeGauge }: typeof import("./volume_gauge.ts") = await import(
          import.meta.resolve("./volume_gauge.ts")
        );
        const gauge = gauges.getOrInsertComputed(store, () =>
          new VolumeGauge(store, (member) => ({
            contents: node.contentsOn(name, member),
            isAway: (node.mesh()?.peer(member)?.way ?? "away") === "away",
          })));
        gauge.claimants = allVaults.flatMap(({ volume, claims = [] }) =>
          volume === name ? claims.map(({ node }) => node) : []
        );
        const facts = isQuick
          ? gauge.measureQuickly(at[0], mesh?.kept)
          : await gauge.measure(at[0], mesh?.kept, isShort(disk));
        if (facts === undefined) return [];
        const known = await (isQuick ? within(QUICK_MS, node.foldersOf(name)) : node.foldersOf(name));
        const folders = known ?? [];
        const thin = known && facts.folderBytes !== undefined ? gauge.thinHealth(at[0], known) : undefined;
        const vaults = allVaults.filter(({ volume }) => volume === name).map((one) => ({
          ...one,
          gap: vaultGap(one),
        }));
        const comparing = vaults.length === 0 ? outerBackupsOf(node, name, gauge, isQuick) : undefined;
        const outerBackups = await (isQuick && comparing ? within(QUICK_MS, comparing) : comparing);
        // The vaults of backup folders are copies of this volume if it has no files outside those folders.
        const outerCopies = outerBackups?.elsewhere.count === 0
          ? Math.min(...outerBackups.folders.map(({ outer }) => goodVaultsOf(outer.volume)))
          : 0;
        const gaps = [
          ...folders.map(folderGap),
          ...thin?.gaps ?? [],
          ...facts.gaps,
          ...vaults.map(({ gap }) => gap),
        ].flatMap((
          gap,
        ) => gap ?? []);
        const device = statSync(join(home, "volumes", name), { throwIfNoEntry: false })?.dev;
        const place = device !== undefined && device !== statSync(home).dev && { isOnOtherDisk: true };
        const status = store.cache.status();
        const cache = status &&
          { cache: { ...status, vault: vaults.find(({ takesEvicted }) => takesEvicted)?.vault } };
        const hasAllInFolders = store.cache.isBounded && !folders.some(({ state }) => state === "missing") &&
          await store.syncedFolders.haveAll(isQuick ? QUICK_MS : LAG_MS);
        const unfinishedFiles = folders.flatMap(({ folder, unfinishedFiles = [] }) =>
          unfinishedFiles.map(({ path, sinceMs }) => ({ path: `${folder}/${path}`, sinceMs }))
        );
        return [{
          name,
          at,
          ...facts,
          ...place,
          ...thin,
          ...cache,
          ...hasAllInFolders && { hasAllInFolders },
          rolledBackMs: Number(store.index.meta("rolledBack") ?? 0) * 1000 || undefined,
          historyShortened: store.index.historyShortened(Date.now() / 1000),
          ...!store.isFull && store.hasStuckWrites?.() && { hasStuckWrites: true },
          ...store.state.isBlocked && { isBlocked: true },
          ...await node.hasLocalFiles(name) && { hasLocalFiles: true },
          ...!isQuick && isShort(disk) && { secondCopies: await node.secondCopiesOf(name, at) },
          folders: folders.map(({ folder }) => folder),
          ...known?.length === 0 && vaults.length === 0 && !facts.shared &&
            { leftBy: await leftBy(store, at) },
          ...unfinishedFiles.length > 0 && { unfinishedFiles },
          outerBackups,
          damage: gauge.damage(),
          gaps,
          keptBy: [...facts.keptBy ?? [], ...vaults.map(({ vault }) => vault)],
          otherCopies: facts.otherCopies + goodVaultsOf(name) + outerCopies,
        }];
      }),
    );
    return {
      home,
      disk,
      volumes: volumes.flat(),
      crashes: crashesOf(node),
      certificates: await certificatesOf(node.httpListeners()),
      ...mesh?.kept.self && !mesh.kept.self.removed && { mesh: meshOf(mesh, node.voters()) },
      ...mesh && effort !== "passive" && { translators: await node.translatorDifferences(isQuick) },
      metadata: await metadataOf(home, node.takesUpdates(), mesh && otherPublisher(mesh)),
      tokens: tokensOf(node),
      rolledBackMs: Math.max(mesh?.settings.rolledBackMs ?? 0, await tokensRestoredMs(home)) || undefined,
      hasUnappliedEdits: node.hasUnappliedEdits(),
      unseenNotes: node.unseenNotes(),
      ...effort !== "passive" &&
        { hiddenOutputs: await within(isQuick ? QUICK_MS : LAG_MS, node.hiddenOutputs()) },
      rulesChangedMs: rulesChangedMs(home),
    };
  };
}

/** Undefined if no backup folder has files of the volume, or if that cannot be found out. */
async function outerBackupsOf(
  node: Gauged,
  volume: string,
  gauge: VolumeGauge,
  isQuick: boolean,
): Promise<OuterBackups | undefined> {
  try {
    const compared = await Promise.all((await node.nestedFoldersOf(volume)).map(async (nested) => {
      const store = await node.volumes().find(({ name }) => name === nested.outer.volume)!.store();
      const lag = !isQuick && store.lag();
      if (lag) await within(LAG_MS, lag);
      return { ...nested, outerIndex: store.index };
    }));
    const result = compared.length > 0
      ? await gauge.outerBackups.measure(gauge.store.index, compared)
      : undefined;
    return result?.folders.length ? result : undefined;
  } catch {
    // One of the volumes is closing or damaged, and has a report of its own. This one then counts as not backed up.
    return undefined;
  }
}

function diskOf({ home, diskSamples }: Gauged): DiskHealth {
  const { bytes, free: freeBytes } = roomAt(home);
  const timeMs = Date.now();
  const samples = withSample(diskSamples(), { timeMs, freeBytes });
  const lossBytesPerDay = Math.round(lossPerDay(samples));
  return { mount: mountOf(home), bytes, freeBytes, lossBytesPerDay, watchedMs: timeMs - samples[0].timeMs };
}

function mountOf(folder: string): string {
  let path = realpathSync(folder);
  while (path !== "/" && statSync(dirname(path)).dev === statSync(path).dev) path = dirname(path);
  return path;
}

function crashesOf({ isServer }: Gauged): Crashes[] {
  return [...children].flatMap(([name, child]) => {
    const { crashTimesMs: timesMs, state: { failures: inARow, death } } = child;
    return timesMs.length > 0 && death && isServer(child)
      ? [{ name, inARow, timesMs, reason: death.reason, errorKind: death.errorKind }]
      : [];
  });
}

function meshOf(
  { kept, peers, lastSeen, isPaused }: RunningMesh,
  voters: VotersStatus | undefined,
): MeshHealth {
  const present = new Set(peers.filter(({ way }) => way !== "away").map(({ key }) => key));
  const others = kept.members.filter(({ key, role }) => key !== kept.key && role !== "relay");
  return {
    node: kept.self!.name,
    role: kept.self!.role,
    others: others.map(({ name, role }) => ({ name, role })),
    isPaused,
    away: kept.members.flatMap(({ key, name }) => {
      const seen = lastSeen.of(key);
      return seen && !present.has(key) ? [{ name, sinceMs: seen.timeMs }] : [];
    }),
    // Relays, vault nodes and guests hear nothing of /agreed, so they would always find the voters missing.
    ...voters && kept.self!.role !== "relay" &&
      { voters: voters.voters.map(({ name }) => name), quorum: quorumOf(voters) },
  };
}

function quorumOf({ voters, quorum, needsReset = false }: VotersStatus): QuorumHealth {
  const missing = voters.filter(({ isReached }) => !isReached).map(({ name }) => name);
  const isShort = missing.length > 0 && voters.length - missing.length < quorum;
  return { needed: quorum, missing, needsReset, isLost: needsReset || isShort };
}

/** The member that shares the volume of releases, unless that is this node. */
function otherPublisher(mesh: RunningMesh): string | undefined {
  const sharer = mesh.kept.membership.volumes.values().find(({ name }) => name === "releases")?.sharer;
  return sharer === undefined || sharer === mesh.kept.key ? undefined : mesh.nameOf(sharer);
}

function tokensOf({ home, owner }: Gauged): TokenHealth[] {
  return new Tokens(httpFolder(home)).list().flatMap((token) => {
    const { kind, id, name, user = owner.name, scopes } = token;
    return kind === "token" && scopes && isLive(token, Date.now()) ? [{ id, name, user, scopes }] : [];
  });
}

function rulesChangedMs(home: string): number {
  const changedMs = (name: string) => statSync(join(home, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const policies = changedMs("policies.d") > 0 ? readdirSync(join(home, "policies.d")) : [];
  const names = [
    "lux9.yaml",
    "quotas.json",
    "http/tokens",
    "policies.d",
    ...policies.map((name) => `policies.d/${name}`),
  ];
  return Math.max(...names.map(changedMs));
}
