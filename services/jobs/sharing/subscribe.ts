import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import { meshStatusOf, orderMesh } from "../mesh/order_mesh.ts";
import { pollUntil } from "../../../lib/async/poll.ts";
import { exists, Exit, joinPath } from "../../../os/mod.ts";
import { foldersOf } from "../folders/folder_files.ts";
import { noteLines, showArrival, syncFolder } from "../folders/sync_folder.ts";
import { realFolder } from "../../../servers/host/mounts/mount_table.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { keepLocal } from "./keep_local.ts";
import type { VolumeStatus } from "../../mesh/mod.ts";
import { checkSubscription } from "./subscription_space.ts";
import { checkSubfolder, splitSubfolder } from "./subfolder.ts";
import { folderAdvice } from "../folders/full_disk_watch.ts";
import { localHomeOf } from "../../space/copy_space.ts";
import { placementsFolder } from "../../../node/home/folder.ts";
import type { FrontEnd } from "../front_end.ts";
import { arrived, LOOK_MS } from "./arrival.ts";
import type { PlainCopyOption } from "../folders/check_plain_copy.ts";
import type { NodeChoice } from "../where_words.ts";

/** The suffix of a volume that was renamed for the shared one, and of a file that differs from the shared one. */
export const BEFORE = "before";
/** How long the news of a share may take to arrive, as when a script subscribes right after joining and sharing. */
const ANNOUNCEMENT_MS = 5000;

export interface SubscribeOptions extends NodeChoice, PlainCopyOption {
  at?: string;
  as?: string;
  local?: string[];
  contents?: string;
  receiveOnly?: boolean;
  merge?: boolean;
  inPlace?: string;
  sync?: string;
  thin?: boolean;
}

/** The steps for `merge`, `inPlace` and `contents`. Only the command offers these options, since a node cannot mount itself. */
export interface CommandSteps {
  /** The volume that is mounted in a folder's place. */
  shownAt(folder: string): { readonly volume: string } | undefined;
  isShown(id: string | undefined): boolean;
  checkAdoptable(folder: string, name: string): void;
  /** These two throw if ignored files would vanish from a folder whose place the volume `name` takes. */
  checkFolderUnignored(folder: string, name: string): Promise<void>;
  checkVolumeUnignored(id: string, name: string): Promise<void>;
  whileUnmounted(id: string, act: () => Promise<void>): Promise<void>;
  takeUpVolume(id: string, name: string): Promise<void>;
  takeUpFolder(folder: string, volume: { name: string; isWritable: boolean }): Promise<void>;
  switchContents(volume: string, contents: string): Promise<void>;
}

/** After an interruption, the same command goes on where it was. */
export async function subscribeOn(
  ui: FrontEnd,
  tree: Tree,
  typed: string,
  options: SubscribeOptions,
  steps?: CommandSteps,
): Promise<void> {
  const { volume, inside } = splitSubfolder(typed, options);
  const { at, as, merge, local, receiveOnly, inPlace: folder } = options;
  const shared = await announced(tree, volume);
  const here = shared?.here;
  const name = as ?? here?.name ?? volume;
  const volumes = await volumesOf(tree);
  const others = volumes.filter((one) => one.volume !== shared?.volume);
  const copy = volumes.find((one) => one.name === name && one.volume === shared?.volume);
  // A copy that is here already keeps its contents.
  const contents = options.contents ?? (inside !== "/" && !here && !copy ? "on-demand" : undefined);
  const idOf = (name: string) => others.find((one) => one.name === name)?.volume;
  const shown = folder === undefined ? undefined : steps!.shownAt(folder);
  if (folder !== undefined && shown === undefined && shared !== undefined) {
    steps!.checkAdoptable(folder, name);
  }

  // The volume of this node whose files are to go into the shared one.
  const aside = idOf(`${name}-${BEFORE}`);
  const isUnfinished = merge && here !== undefined &&
    (here.state === "arriving" || steps!.isShown(aside));
  const own = others.find((one) => one.volume === shown?.volume)?.volume ??
    (isUnfinished ? aside : merge ? idOf(name) : undefined);

  if (own !== undefined && here === undefined && shared?.access === "read") {
    throw new Exit(
      "failed",
      `This node may only read ${volume}, so its own files cannot be merged into it. ` +
        `To have both volumes: lux9 subscribe ${volume} --as OTHER`,
    );
  }

  const isReceiveOnly = receiveOnly ?? here?.isReceiveOnly === true;
  if (own !== undefined && isReceiveOnly) {
    throw new Exit(
      "failed",
      `A receive-only replica takes no files of this node. Merge them with --no-receive-only first, ` +
        `or have both volumes: lux9 subscribe ${volume} --receive-only --as OTHER`,
    );
  }

  const addsFiles = shared?.access === "write" && !isReceiveOnly;
  if (addsFiles && folder !== undefined && shown === undefined) {
    await steps!.checkFolderUnignored(folder, name);
  }
  if (addsFiles && own !== undefined && steps!.isShown(own)) await steps!.checkVolumeUnignored(own, name);

  const goesOn = here?.name === name && (at === undefined || here.at.includes(at)) &&
    (folder !== undefined || options.sync !== undefined || isUnfinished || contents !== undefined ||
      receiveOnly !== undefined ||
      here.state === "arriving");
  if (!steps && idOf(name)) await checkNotInPlace(ui, tree, name);
  const displaced = steps?.isShown(idOf(name)) ? idOf(name) : undefined;
  // A merge compares contents, so it needs the complete copy.
  const namesFirst = options.sync !== undefined && own === undefined && displaced === undefined;
  const synced = options.sync === undefined ? undefined : realFolder(options.sync);
  const present = synced && (await foldersOf(tree)).find((one) => one.folder === synced)?.direction;
  const isLifted = present === "receive-only" && receiveOnly === false;
  const kept = present && !isLifted ? present : "both";
  const direction = shared?.access === "read" || isReceiveOnly ? "receive-only" : kept;
  let { thin } = options;
  // In the other cases the node refuses the subscription.
  if (shared?.access !== undefined && (goesOn || here === undefined)) {
    if (!copy) await checkSubfolder(tree, { of: "shared", volume, path: inside });
    const path = joinPath(at ?? here?.at[0] ?? `/vol/${name}`, inside);
    thin = await checkSubscription(ui, tree, {
      volume: name,
      shared: volume,
      inside,
      isOnDemand: (contents ?? copy?.contents) === "on-demand",
      isComplete: copy?.contents === "whole" && here?.state === "whole",
      synced: synced === undefined ? undefined : { folder: synced, path, direction, thin },
      isWholeFirst: !namesFirst,
      adopted: shown === undefined && direction === "both" ? folder : undefined,
    }, options);
  }
  // A first copy that began as an ordinary one may never fit, so it begins again.
  const beginsAgain = thin && namesFirst && !copy;
  if (!goesOn || beginsAgain) {
    const before = own !== undefined && own === idOf(name) ? `${name}-${BEFORE}` : undefined;
    const terms = Object.entries({ at, as, contents: copy ? undefined : contents, merge: before })
      .flatMap(([key, value]) => value === undefined ? [] : [`${key}=${value}`]);
    if (receiveOnly) terms.push("receive-only");
    if (thin && namesFirst) terms.push("thin");
    if (namesFirst) terms.push("names-first");
    const order = () => orderMesh(tree, ["subscribe", volume, ...terms]);
    // Until the shared volume has arrived, the folder goes on showing its own.
    await (displaced === undefined ? order() : steps!.whileUnmounted(displaced, order));
  }
  if (goesOn && receiveOnly !== undefined) {
    await orderMesh(tree, ["receive-only", volume, receiveOnly ? "on" : "off"]);
  }
  await keepLocal(tree, name, local);
  if (contents !== undefined && goesOn && !copy) await orderMesh(tree, ["contents", volume, contents]);
  const { at: places, state, bytesAll = 0 } = await arrived(ui, tree, volume, { namesFirst });
  const isAsBefore = !goesOn && copy?.contents === contents;
  if (contents !== undefined && copy && !isAsBefore) await steps!.switchContents(volume, contents);
  ui.print(`The volume ${visible(volume)} is at ${places.map(shellWord).join(" ")}`);
  if (receiveOnly !== undefined) {
    ui.print(
      receiveOnly ? "It is receive-only: changes on this node are refused" : "It can be changed on this node",
    );
  }

  const toTakeUp = own ?? displaced;
  if (toTakeUp !== undefined) await steps!.takeUpVolume(toTakeUp, name);
  if (synced !== undefined) {
    await checkSubfolder(tree, { of: "own", volume: name, path: inside });
    const path = joinPath(places[0], inside);
    await syncFolder(
      ui,
      tree,
      { folder: synced, path, direction, thin, typed: options.sync },
      {
        awaitsPeers: true,
        async meanwhile() {
          if (state === "whole") return;
          // The folder's progress is much cheaper to ask for, and the mesh's status explains a transfer that has stopped.
          await showArrival(ui, tree, synced, bytesAll);
          await arrived(ui, tree, volume, { advice: folderAdvice({ folder: synced, thin }) });
        },
      },
    );
    if (direction === "receive-only") await warnOfUnsent(ui, tree, synced);
  }
  if (folder !== undefined) {
    await steps!.takeUpFolder(folder, {
      name,
      isWritable: shared?.access !== "read" && !isReceiveOnly,
    });
  }
}

/** A file whose name the volume has too was renamed, and no other node ever hears of that. */
async function warnOfUnsent(ui: FrontEnd, tree: Tree, folder: string): Promise<void> {
  const { unsynced } = (await foldersOf(tree)).find((one) => one.folder === folder) ?? {};
  if (!unsynced?.count) return;
  ui.warn(
    visible(
      `${folder} only receives, so these files stay on this machine alone. One with "conflict" in its name is your version of a shared file:`,
    ),
  );
  for (const line of noteLines(unsynced)) ui.warn(line);
}

/** The shared volume of that name; undefined if the node does not hear of one soon. */
async function announced(tree: Tree, volume: string): Promise<VolumeStatus | undefined> {
  const { volumes } = await pollUntil(
    { timeoutMs: ANNOUNCEMENT_MS, intervalMs: LOOK_MS },
    () => meshStatusOf(tree),
    ({ volumes, members, state }) =>
      volumes.some(({ name }) => name === volume) || state !== "running" || members.length === 1,
  );
  return volumes.find(({ name }) => name === volume);
}

async function checkNotInPlace(ui: FrontEnd, tree: Tree, name: string): Promise<void> {
  const home = await localHomeOf(tree);
  if (home === undefined || !exists(`${placementsFolder(home)}/${name}.json`)) return;
  throw new Exit(
    "failed",
    `This node's own volume ${name} is mounted in a folder's place: choose another name, or run ${
      ui.commandWith("--merge")
    }`,
  );
}
