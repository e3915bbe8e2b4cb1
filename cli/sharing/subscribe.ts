import { Option } from "commander";
import { pollUntil } from "../../lib/async/poll.ts";
import type { Command } from "../command_line/command.ts";
import { Errno, errnoOf, type Tree } from "../../9p/mod.ts";
import { Exit } from "../exit.ts";
import { showArrival, syncFolder } from "../folders/sync_folder.ts";
import { THIN_HELP, thinOption } from "../folders/thin.ts";
import { homeOf } from "../home.ts";
import {
  checkAdoptable,
  homeForPlacement,
  isCommitted,
  placementOf,
  readPlacements,
  whileUnmounted,
} from "./placements/mod.ts";
import { orderIfKept } from "../mesh/last_copy.ts";
import { meshStatusOf, orderMesh } from "../mesh/order_mesh.ts";
import { BEFORE, takeUpFolder, takeUpVolume } from "./placements/take_up.ts";
import { withMesh } from "../mesh/with_mesh.ts";
import { realFolder } from "../mount/mounts.ts";
import { note, plural, print, shellWord, visible } from "../output.ts";
import { reach, type Where, withWhere } from "../reach.ts";
import { progress } from "../terminal/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";
import { keepLocal, localOption } from "../volumes/local_globs.ts";
import { interruptible } from "../interrupt.ts";
import { setTimeout as sleep } from "node:timers/promises";
import type { VolumeStatus } from "../../services/mesh/mod.ts";
import { Pace } from "../terminal/pace.ts";
import { announceLosses } from "../announce_losses.ts";
import { joinPath } from "../../os/mod.ts";
import { checkSubscription, warnOfLateSize } from "./subscription_space.ts";
import { checkSubfolder, splitSubfolder } from "./subfolder.ts";
import { folderAdvice, FullDiskWatch } from "../folders/full_disk_watch.ts";

interface Options extends Where {
  at?: string;
  as?: string;
  local?: string[];
  contents?: string;
  receiveOnly?: boolean;
  merge?: boolean;
  inPlace?: string;
  sync?: string;
  thin?: boolean;
  yes?: boolean;
}

type Here = NonNullable<VolumeStatus["here"]>;

const LOOK_MS = 100;
/** While an open copy is arriving, each look makes the node count the missing contents. */
const COUNTING_LOOK_MS = 1000;
/** How long the news of a share may take to arrive, as when a script subscribes right after joining and sharing. */
const ANNOUNCEMENT_MS = 5000;
/** After so long a reason for waiting is printed, also where there is no terminal. */
const PATIENCE_MS = 5000;
/** How long to wait without progress for contents that a connected node has. */
const OFFERED_MS = 60_000;

export function define(command: Command): void {
  withWhere(command)
    .argument("<volume>", "a volume that the mesh shares; with --sync also VOLUME/SUBFOLDER")
    .option("--at <path>", "where to mount it (default: /vol/NAME)")
    .option("--as <name>", "the name of the volume here")
    .addOption(
      new Option("--contents <when>", "whole: copy all contents; on-demand: fetch a file when it is read")
        .choices(["whole", "on-demand"]),
    )
    .option("--yes", "with --contents on-demand: also if no connected node has all contents")
    .option("--receive-only", "take the changes of other nodes, and refuse changes on this one")
    .option("--no-receive-only", "accept changes on this node again")
    .option("--merge", "put the files of this node's own volume of that name into it")
    .addOption(
      new Option("--sync <dir>", "keep this ordinary folder in sync with it").conflicts(["inPlace", "local"]),
    )
    .addOption(thinOption("with --sync: "))
    .option("--in-place <dir>", "put this folder's files into it, and mount it in the folder's place")
    .addOption(localOption())
    .details(`
The copy is complete: it works while the other nodes are offline, and exchanges
changes when they are back. ^C stops waiting; the node goes on copying. With
--merge, the volume that was here stays as NAME-before; files that differ are
put beside the shared ones as FILE.before. --in-place does the same with a
folder of this machine, which stays as DIR.before. With --sync, the folder and
the volume each get the files of the other, and follow each other from then on.
Files appear in the folder as they arrive. With VOLUME/SUBFOLDER, only that
subfolder is synced, and the rest of the volume is fetched on demand.

${THIN_HELP}

For a copy that is here already, --contents changes the setting: whole fetches
what is missing, and on-demand frees the space of files larger than 64 KiB.
--receive-only and --no-receive-only change such a copy too.

Examples:
  lux9 subscribe notes
  lux9 subscribe photos --contents on-demand
  lux9 subscribe photos --receive-only
  lux9 subscribe notes --as team-notes --at /notes
  lux9 subscribe Documents --sync ~/Documents
  lux9 subscribe Photos/2026 --sync ~/Photos --thin
  lux9 subscribe Documents --in-place ~/Documents
  lux9 subscribe data --merge`)
    .action(subscribe);
}

async function subscribe(volume: string, options: Options): Promise<void> {
  if (options.thin && options.sync === undefined) {
    throw new Exit("usage", "--thin is for a folder with --sync");
  }
  const { inPlace } = options;
  if (inPlace === undefined) return await withMesh(options, (tree) => subscribeOn(tree, volume, options));
  const home = homeForPlacement(options);
  const folder = realFolder(inPlace);
  // The working directory may be about to be set aside.
  Deno.chdir("/");
  await using tree = await reach({ home });
  await subscribeOn(tree, volume, { ...options, home, inPlace: folder });
}

/** After an interruption, the same command goes on where it was. */
async function subscribeOn(tree: Tree, typed: string, options: Options): Promise<void> {
  const { volume, inside } = splitSubfolder(typed, options);
  const { at, as, merge, local, receiveOnly, inPlace: folder } = options;
  const home = options.addr === undefined ? homeOf(options.home) : undefined;
  const shared = await announced(tree, volume);
  const here = shared?.here;
  const name = as ?? here?.name ?? volume;
  const volumes = await volumesOf(tree);
  const others = volumes.filter((one) => one.volume !== shared?.volume);
  const copy = volumes.find((one) => one.name === name && one.volume === shared?.volume);
  // A copy that is here already keeps its contents.
  const contents = options.contents ?? (inside !== "/" && !here && !copy ? "on-demand" : undefined);
  const idOf = (name: string) => others.find((one) => one.name === name)?.volume;
  const shown = folder === undefined
    ? undefined
    : readPlacements(home!).find((one) => one.folder === folder && isCommitted(one));
  if (folder !== undefined && shown === undefined && shared !== undefined) {
    checkAdoptable(home!, folder, name);
  }

  // The volume of this node whose files are to go into the shared one.
  const aside = idOf(`${name}-${BEFORE}`);
  const isUnfinished = merge && here !== undefined &&
    (here.state === "arriving" || !!placementOf(home, aside));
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
      `A receive-only copy takes no files of this node. Merge them with --no-receive-only first, ` +
        `or have both volumes: lux9 subscribe ${volume} --receive-only --as OTHER`,
    );
  }

  const goesOn = here?.name === name && (at === undefined || here.at.includes(at)) &&
    (folder !== undefined || options.sync !== undefined || isUnfinished || contents !== undefined ||
      receiveOnly !== undefined ||
      here.state === "arriving");
  const displaced = placementOf(home, idOf(name));
  // A merge compares contents, so it needs the complete copy.
  const namesFirst = options.sync !== undefined && own === undefined && displaced === undefined;
  const direction = shared?.access === "read" || isReceiveOnly ? "receive-only" : "both";
  const synced = options.sync === undefined ? undefined : realFolder(options.sync);
  let { thin } = options;
  // In the other cases the node refuses the subscription.
  if (shared?.access !== undefined && (goesOn || here === undefined)) {
    if (!copy) await checkSubfolder(tree, { of: "shared", volume, path: inside });
    const path = joinPath(at ?? here?.at[0] ?? `/vol/${name}`, inside);
    thin = await checkSubscription(tree, {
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
    const order = () => orderCopy(tree, ["subscribe", volume, ...terms], namesFirst);
    // Until the shared volume has arrived, the folder goes on showing its own.
    await (displaced === undefined ? order() : whileUnmounted(tree, home!, displaced, order));
  }
  if (goesOn && receiveOnly !== undefined) {
    await orderMesh(tree, ["receive-only", volume, receiveOnly ? "on" : "off"]);
  }
  await keepLocal(tree, name, local);
  if (contents !== undefined && goesOn && !copy) await orderMesh(tree, ["contents", volume, contents]);
  const { at: places, state, bytesAll = 0 } = await arrived(tree, volume, {
    namesFirst,
    onSize: (bytes) => warnOfLateSize(tree, volume, bytes, { folder: synced, thin }),
  });
  const isAsBefore = !goesOn && copy?.contents === contents;
  if (contents !== undefined && copy && !isAsBefore) await switchContents(tree, volume, contents, options);
  print(`The volume ${visible(volume)} is at ${places.map(shellWord).join(" ")}`);
  if (receiveOnly !== undefined) {
    print(
      receiveOnly ? "It is receive-only: changes on this node are refused" : "It can be changed on this node",
    );
  }

  const toTakeUp = own ?? displaced?.volume;
  if (toTakeUp !== undefined) await takeUpVolume(tree, home, toTakeUp, name);
  if (synced !== undefined) {
    await checkSubfolder(tree, { of: "own", volume: name, path: inside });
    await syncFolder(tree, { folder: synced, path: joinPath(places[0], inside), direction, thin }, {
      awaitsPeers: true,
      async meanwhile() {
        if (state === "whole") return;
        // The folder's progress is much cheaper to ask for, and the mesh's status explains a transfer that has stopped.
        await showArrival(tree, synced, bytesAll);
        await arrived(tree, volume, { advice: folderAdvice({ folder: synced, thin }) });
      },
    });
  }
  if (folder !== undefined) {
    await takeUpFolder(tree, home!, folder, {
      name,
      isWritable: shared?.access !== "read" && !isReceiveOnly,
    });
  }
}

/** Nodes up to 0.2.0 refuse the word `names-first`. */
async function orderCopy(tree: Tree, words: readonly string[], namesFirst: boolean): Promise<void> {
  try {
    await orderMesh(tree, namesFirst ? [...words, "names-first"] : words);
  } catch (thrown) {
    if (!namesFirst || errnoOf(thrown) !== Errno.EINVAL) throw thrown;
    await orderMesh(tree, words);
  }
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

async function switchContents(tree: Tree, volume: string, contents: string, { yes }: Options): Promise<void> {
  const words = ["contents", volume, contents];
  if (contents === "on-demand") {
    await announceLosses(tree, { kind: "mesh", words });
    if (yes) await orderMesh(tree, words);
    else await orderIfKept(tree, volume, words, "--contents on-demand removes them from this node");
    return print(`The contents of ${visible(volume)} are fetched on demand from now on`);
  }
  await orderMesh(tree, words);
  let left = "";
  let movedMs = performance.now();
  await watch(tree, volume, onDemandAdvice(volume), ({ missing, copies, isPaused }) => {
    if (missing?.files === 0) return true;
    if (isPaused && missing !== undefined) throw pausedError(volume);
    const now = missing && `${plural(missing.files, "file")} (${bytesText(missing.bytes)})` || "some files";
    if (now !== left || copies.some(({ state }) => state === "exchanging")) movedMs = performance.now();
    progress.tell(`${left = now} to fetch`);
    const isOffered = copies.some((copy) => copy.state !== "away" && !copy.missing?.files);
    if (performance.now() < movedMs + (isOffered ? OFFERED_MS : PATIENCE_MS)) return undefined;
    throw new Exit(
      "failed",
      `The contents of ${left} have not come yet. The node goes on asking: see lux9 mesh status`,
    );
  });
  print(`All contents of ${visible(volume)} are here`);
}

interface ArrivalOptions {
  readonly namesFirst?: boolean;
  /** For a disk that fills. */
  readonly advice?: string;
  /** Called once, with the bytes that are yet to come. */
  onSize?(bytes: number): Promise<void>;
}

/** Waits until the copy is complete or, with `namesFirst`, until it is open. */
function arrived(
  tree: Tree,
  volume: string,
  { namesFirst = false, advice = onDemandAdvice(volume), onSize }: ArrivalOptions,
): Promise<Here> {
  const told = new Set<string>();
  const pace = new Pace();
  const startMs = performance.now();
  let isSizeKnown = false;
  return watch(tree, volume, advice, async (here) => {
    const { state, contents, bytes = 0, bytesAll = 0, reason, isPaused } = here;
    if (bytesAll > 0 && !isSizeKnown) await onSize?.(bytesAll - bytes);
    isSizeKnown ||= bytesAll > 0;
    const isOpen = contents !== undefined;
    if (state === "whole" || namesFirst && isOpen) return here;
    // A copy that is here already is `arriving` while it is being opened.
    if (isPaused && performance.now() > startMs + PATIENCE_MS) throw pausedError(volume);
    progress.tell(reason === undefined ? pace.text(bytes, bytesAll) : visible(reason));
    if (reason !== undefined && !told.has(reason) && performance.now() > startMs + PATIENCE_MS) {
      told.add(reason);
      note(`${visible(reason)}. The node goes on trying`);
    }
    return undefined;
  });
}

function pausedError(volume: string): Exit {
  return new Exit(
    "failed",
    `The volume ${volume} is paused: lux9 mesh resume ${shellWord(volume)} fetches the rest`,
  );
}

function onDemandAdvice(volume: string): string {
  return `To fetch files only when they are read: lux9 subscribe ${shellWord(volume)} --contents on-demand`;
}

/** Looks at the copy until `look` returns something. If a full disk stops the copy, it exits with `advice`. */
async function watch<T>(
  tree: Tree,
  volume: string,
  advice: string,
  look: (here: Here) => T | undefined | Promise<T | undefined>,
): Promise<T> {
  return await interruptible(() => "The node goes on copying: see lux9 mesh status", async (signal) => {
    let disk: FullDiskWatch | undefined;
    let bytesMost = 0;
    for (;;) {
      const { here } = (await meshStatusOf(tree)).volumes.find(({ name }) => name === volume) ?? {};
      if (here === undefined || here.state === "alone") {
        throw new Exit("failed", `The volume ${volume} is not shared with this node any more`);
      }
      const found = await look(here);
      if (found !== undefined) return found;
      disk ??= new FullDiskWatch(tree, advice, here.name);
      // An attempt that begins again is no progress.
      bytesMost = Math.max(bytesMost, here.bytes ?? 0);
      const full = await disk.look(`${bytesMost} ${here.missing?.bytes}`);
      if (full !== undefined) throw new Exit("failed", full);
      const isCounting = here.state === "arriving" && here.contents !== undefined;
      await sleep(isCounting ? COUNTING_LOOK_MS : LOOK_MS, undefined, { signal });
    }
  });
}
