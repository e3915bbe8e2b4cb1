import { existsSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { prepareHome, socketOf } from "../../node/home/mod.ts";
import { type RunningNode, startNode } from "../../services/mod.ts";
import { processClaim } from "../../node/users/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import { placementsFolder } from "../../node/home/folder.ts";
import { neededWith, suggestedMountPoint } from "../mount/mount_point.ts";
import { shellWord, warn } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";
import { VERSION } from "../version.ts";
import type { KeeperLink } from "../../node/releases/versions/mod.ts";
import type { OwnKeeper } from "./keep.ts";
import { returnLargeBuffers, returnMemory } from "../../node/free_memory.ts";

export interface UpOptions {
  readonly home?: string;
  readonly listen?: readonly string[];
  readonly http?: readonly string[];
  readonly demo?: boolean;
  readonly detach?: boolean;
  readonly mount?: string;
  readonly inProcess?: boolean;
  readonly allowOther?: boolean;
  /** An invitation, and the name for this node in the mesh. */
  readonly join?: string;
  readonly name?: string;
  readonly remoteAdmin?: boolean;
}

const loadDetach = (): Promise<typeof import("./detach.ts")> => import(import.meta.resolve("./detach.ts"));
const loadKeep = (): Promise<typeof import("./keep.ts")> => import(import.meta.resolve("./keep.ts"));
const loadKept = (): Promise<typeof import("./await_start.ts")> =>
  import(import.meta.resolve("./await_start.ts"));
const loadMount = (): Promise<typeof import("../mount/with_node.ts")> =>
  import(import.meta.resolve("../mount/with_node.ts"));
const loadPlacements = (): Promise<typeof import("../sharing/placements/mod.ts")> =>
  import(import.meta.resolve("../sharing/placements/mod.ts"));
const loadBundling = (): Promise<typeof import("./background_bundling.ts")> =>
  import(import.meta.resolve("./background_bundling.ts"));

/** Runs a node until SIGINT or SIGTERM, or until another version takes its place. */
export async function up(options: UpOptions): Promise<void> {
  const { inProcess, allowOther } = options;
  if ((inProcess || allowOther) && options.mount === undefined) {
    throw new Exit("usage", "--in-process and --allow-other are options of a mount: add --mount DIR");
  }
  returnLargeBuffers();
  const home = homeOf(options.home);
  prepareHome(home);
  const detached = options.detach ? await (await loadDetach()).detach(home) : undefined;
  const kept = Deno.env.has("LUX9_KEEPER") ? await (await loadKept()).awaitStart(home) : undefined;
  const mount = options.mount === undefined
    ? undefined
    : await (await loadMount()).nodeMount(options.mount, { home, inProcess, allowOther });
  const { listen = [], http } = options;
  const demo = options.demo && !kept?.isSuccessor;
  const stopped = Promise.withResolvers<void>();
  const link = Promise.withResolvers<KeeperLink>();
  let ownKeeper: Promise<OwnKeeper> | undefined;
  if (kept) link.resolve(kept);
  const keeper = async () => {
    ownKeeper ??= loadKeep().then(({ becomeKeeper }) => becomeKeeper(home, !!detached, stopped.promise));
    link.resolve((await ownKeeper.catch((thrown) => (ownKeeper = undefined, Promise.reject(thrown)))).link);
    return await link.promise;
  };
  const restMs = restMsOf(Deno.env.get("LUX9_REST_MS"));
  const signalled = Promise.withResolvers<void>();
  // Once a client may have written something, a signal must lead to an orderly stop.
  const onServing = () => {
    for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(signal, signalled.resolve);
  };
  const node = await startNode({
    home,
    listen,
    http,
    demo,
    remoteAdmin: options.remoteAdmin,
    version: VERSION,
    keeper: kept ? () => link.promise : keeper,
    isKept: kept !== undefined,
    onServing,
    onRested: returnMemory,
    restMs,
  });
  // The launcher sets this where bundled modules are missing, and can be built.
  const modules = Deno.env.get("LUX9_BUNDLE_INTO");
  const bundling = modules ? new (await loadBundling()).BackgroundBundling(modules) : undefined;
  let stopping: Promise<void> | undefined;
  let placing: Promise<void> | undefined;
  let hasSuccessor = false;
  const stop = async () => {
    if (kept) (await loadKept()).noteOrderlyEnd(home);
    if (!hasSuccessor) progress.begin("stopping");
    await bundling?.stop();
    // A mount with a daemon of its own waits for the successor.
    if (!hasSuccessor || inProcess) await mount?.unmount();
    await placing;
    if (!hasSuccessor) await forPlacements("unmountPlacements", home);
    await node.stop({ hasSuccessor });
  };
  // A second call is ignored: pending writes are synced first.
  const end = () => void (stopping ??= stop()).then(stopped.resolve, stopped.reject);
  signalled.promise.then(() => {
    link.promise.then((link) => link.say({ kind: "stopping" }));
    end();
  });
  link.promise.then(({ ending }) => ending).then((how) => {
    hasSuccessor = stopping === undefined && how === "leave";
    end();
  });
  try {
    // Lets a signal that came during the start take effect before anything is mounted.
    await Promise.resolve();
    if (demo) console.log(demoText(node.demoFiles));
    if (options.join !== undefined && !kept?.isSuccessor) await joinMesh(home, options.join, options.name);
    if (stopping === undefined) await mount?.mount(node);
    if (stopping === undefined) await (placing = forPlacements("mountPlacements", home));
    progress.end();
    // Loading and starting leave garbage that an idle node would never collect.
    returnMemory();
    if (!kept?.isSuccessor) console.log(welcome(home, node, mount?.folder, detached?.log));
    detached?.ready();
  } catch (thrown) {
    // A stop that is under way makes these steps fail.
    if (stopping === undefined) {
      await node.stop();
      throw thrown;
    }
  }
  await stopped.promise.catch((thrown) => hasSuccessor ? warn(reasonOf(thrown)) : Promise.reject(thrown));
  progress.end();
  if (hasSuccessor) {
    returnMemory();
    Deno.exit(await (await ownKeeper)?.code ?? 0);
  }
  console.log("Stopped: all data is on disk, and all sockets are closed");
  Deno.exit(0);
}

/** Never throws: the node has to start and stop in any case. */
async function forPlacements(step: "mountPlacements" | "unmountPlacements", home: string): Promise<void> {
  try {
    if (existsSync(placementsFolder(home))) await (await loadPlacements())[step](home);
  } catch (thrown) {
    warn(reasonOf(thrown));
  }
}

function demoText(made: number): string {
  return `Added ${made} example files to /data
Try: lux9 cat /data/sensors/today.json, which is computed when it is read\n`;
}

async function joinMesh(home: string, invitation: string, name: string | undefined): Promise<void> {
  // Loaded here, as most starts do not join.
  const { joinAtStart }: typeof import("../mesh/joining.ts") = await import(
    import.meta.resolve("../mesh/joining.ts")
  );
  // With no time limit: the node is this process, and on a slow machine it may still be loading.
  await using tree = await Tree.dial({ net: "unix", path: socketOf(home) }, processClaim());
  await joinAtStart(tree, home, invitation, name);
}

/** Suggests the next commands to try. */
function welcome(
  home: string,
  { addresses, urls, waiting, absentMounts, data }: RunningNode,
  mounted: string | undefined,
  log?: string,
): string {
  // On an image there is no terminal to give advice to.
  if (Deno.env.has("LUX9_MACHINE")) return `lux9 ${VERSION} serves your tree`;
  const own = home === homeOf(undefined) ? "" : ` --home ${shellWord(home)}`;
  const tcp = addresses.slice(1).map((address) => `  ${address}`);
  return [
    `lux9 ${VERSION} serves your tree`,
    ...[...addresses, ...urls].map((address) => `  ${address}`),
    ...waiting.map(({ address, reason }) => `  not yet on ${address}: ${reason}`),
    ...absentMounts,
    "",
    ...(urls.length > 0 ? [`Open it in a browser: lux9 open${own}`, ""] : []),
    ...(mounted === undefined ? howToMount(home, own, log !== undefined) : [`It is mounted on ${mounted}`]),
    "",
    "Without mounting:",
    `  lux9 ls${own} /`,
    `  lux9 put${own} FILE /data/`,
    `  lux9 tail${own} /log/events`,
    "",
    `${whereFilesAre(data)}Stop with ${log ? `lux9 down${own}. Its log is ${log}` : "^C."}`,
    ...(tcp.length + waiting.length > 0
      ? []
      : ["For 9P clients such as virtual machines, add --listen 'tcp!127.0.0.1!5640,users=none'"]),
  ].join("\n");
}

function howToMount(home: string, own: string, isDetached: boolean): string[] {
  const point = suggestedMountPoint(neededWith(home));
  return [
    isDetached ? "Mount it:" : "Mount it, in another terminal:",
    `  mkdir -p ${point} && lux9 mount${own} ${point}`,
    `or next time: lux9 up${own} --mount ${point}`,
  ];
}

function whereFilesAre(data: RunningNode["data"]): string {
  if (data === undefined) return "";
  if ("folder" in data) {
    return `Your files are in ${data.folder}; lux9 help volume import shows how to move them into a volume, with history. `;
  }
  return `Your files are in the volume ${data.volume}, which keeps older versions: see lux9 snapshot and lux9 history. `;
}

/** The number in an environment variable; undefined if it holds none. */
function restMsOf(said: string | undefined): number | undefined {
  return said !== undefined && /^\d{1,9}$/.test(said) ? Number(said) : undefined;
}
