/** Opens the restore points of a vault in the command's own process. Only a vault node needs this machine's node, to reach it. */
import { basename } from "node:path";
import { ask } from "../../faces/client/control/mod.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { Errno, errnoOf, exists, ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";
import { Buckets } from "../../services/vaults/buckets.ts";
import { RestorePoints } from "../../services/vaults/points/mod.ts";
import {
  FOLDER,
  FolderStore,
  lockWhenFree,
  Outage,
  outlastOutage,
  retryingReader,
  type VaultStore,
} from "../../services/vaults/store/mod.ts";
import { homeOf } from "../base/home.ts";
import { interruptible } from "../base/interrupt.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { note, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import type { BucketOptions } from "../../services/jobs/vaults/bucket_settings.ts";
import { vaultWithSettings } from "./bucket_options.ts";
import { warnOfWithheld } from "./withheld_volumes.ts";
import { readPaperKey } from "./client.ts";
import { otherKeysText } from "../../services/vaults/other_keys.ts";

export interface PointsOptions extends ConnectOptions, BucketOptions {
  key?: string;
  /** The key itself, if the command has read it already. */
  paperKey?: string;
  json?: boolean;
}

export interface OpenedVolume {
  /** Its folder in the vault, which tells volumes of one name apart. */
  readonly folder: string;
  readonly points: RestorePoints;
}

type Reader = Pick<VaultStore, "folders" | "lock" | "list" | "get" | "close">;

/** Acts on the volumes of a vault that the paper key opens, or on those with one name. */
export async function withPoints(
  volume: string | undefined,
  name: string,
  options: PointsOptions,
  act: (volumes: readonly OpenedVolume[], signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const vault = vaultWithSettings(name, options);
  const paperKey = options.paperKey ?? await readPaperKey(options.key ?? "-");
  const home = homeOf(options.home);
  await interruptible(() => "Stopped. The same command goes on from here", async (signal) => {
    const run = async (connect: () => Reader | Promise<Reader>) => {
      await using stack = new AsyncDisposableStack();
      await act(
        await openVolumes({ connect, mode: "read", name, volume, paperKey, home, signal }, stack),
        signal,
      );
    };
    const direct = await directConnector(vault, home, signal);
    if (direct) return await run(direct.connect);
    await withNode(options, async (tree) => {
      await warnOfWithheld(tree, name, volume);
      await run(() => throughNode((line) => ask(tree, [line], "/vaults.ctl"), vault));
    });
  });
}

interface Connector extends Pick<Opening, "connect"> {
  /** Set if the vault is a folder. */
  readonly path?: string;
}

/** For a mount, which outlasts restarts of this machine's node, and must not occupy the home with a node of its own. */
export async function lastingConnector(
  name: string,
  options: PointsOptions,
  signal: AbortSignal,
): Promise<Connector> {
  const vault = vaultWithSettings(name, options);
  async function askNode(line: string): Promise<string> {
    await using tree = await connectToNode(options);
    return await ask(tree, [line], "/vaults.ctl");
  }
  const direct = await directConnector(vault, homeOf(options.home), signal);
  if (direct) return direct;
  await using tree = await connectToNode(options);
  await warnOfWithheld(tree, name);
  return { connect: () => throughNode(askNode, vault) };
}

/** Undefined if the name may be that of a vault node. */
async function directConnector(
  { name, path, settings }: ReturnType<typeof vaultWithSettings>,
  home: string,
  signal: AbortSignal,
): Promise<Connector | undefined> {
  if (settings) {
    const buckets = new Buckets(`${home}/vaults/buckets`);
    await buckets.learn(name, settings, { use: "check", volumes: [], signal });
    return { connect: () => buckets.connect({ bucket: name }, signal) };
  }
  if (name.includes("/") || !isInMesh(home)) return { path, connect: () => new FolderStore(path!) };
}

/** Makes a private folder. Names and keys stay in the home where there is one, which may be encrypted. */
export function makeScratch(home: string): Promise<string> {
  return Deno.makeTempDir({
    dir: exists(`${home}/vaults`) ? `${home}/vaults` : undefined,
    prefix: "lux9-reading-",
  });
}

export interface Opening {
  readonly mode: "read" | "peek";
  readonly name: string;
  readonly volume: string | undefined;
  readonly paperKey: string;
  readonly home: string;
  readonly signal: AbortSignal;
  connect(): Reader | Promise<Reader>;
}

export async function openVolumes(
  { connect, mode, name, volume, paperKey, home, signal }: Opening,
  stack: AsyncDisposableStack,
): Promise<OpenedVolume[]> {
  const scratches = stack.use(new AsyncDisposableStack());
  const scratch = async () =>
    scratches.adopt(await makeScratch(home), (path) => Deno.remove(path, { recursive: true }));
  const open = async () => stack.adopt(await connect(), (store) => store.close());
  const onOutage = outageNotes();
  const top = await open();
  const folders = await ignoreErrno(["ENOENT"], outlastOutage(() => top.folders(), signal, onOutage)) ?? [];
  if (folders.length === 0) {
    const advice = FOLDER.test(basename(name))
      ? "name the folder above it"
      : "check its name, or mount its disk";
    throw new NineError("ENOENT", `${name} has no volume of a vault: ${advice}`);
  }
  const chosen: OpenedVolume[] = [];
  const others: string[] = [];
  let failure: unknown;
  let unopened = 0;
  for (const folder of folders) {
    try {
      const store = await open();
      await outlastOutage(() => lockWhenFree(store, folder, mode, signal), signal, onOutage);
      const points = stack.use(
        await RestorePoints.open(retryingReader(store, signal, onOutage), paperKey, scratch),
      );
      if (points && [undefined, folder, points.head.name].includes(volume)) chosen.push({ folder, points });
      else store.close();
      if (points) others.push(points.head.name);
      else unopened++;
    } catch (thrown) {
      signal.throwIfAborted();
      failure = thrown;
      if (folders.length > 1) warn(visible(`${folder} in ${name}: ${reasonOf(thrown)}`));
    }
  }
  if (chosen.length > 0 && volume === undefined) {
    if (unopened > 0) warn(otherKeysText(unopened));
    if (failure) {
      chosen[0].points.problems.add(
        "Another volume of the vault cannot be read: name this one to leave that out",
      );
    }
  }
  if (chosen.length > 0) return chosen;
  if (others.length === 0) {
    throw failure ?? new NineError("EACCES", `This paper key opens no volume in ${name}`);
  }
  throw new NineError(
    "ENOENT",
    `${name} has no volume ${volume} for this paper key; it has ${others.join(", ")}`,
  );
}

/** Says once for each outage that the command is waiting. */
function outageNotes(): (reason: string | undefined) => void {
  let isWaiting = false;
  return (reason) => {
    if (reason !== undefined && !isWaiting) note(visible(`Waiting for the vault: ${reason}`));
    isWaiting = reason !== undefined;
  };
}

/** The node passes sealed objects on, and never sees the paper key. */
function throughNode(askNode: (line: string) => Promise<string>, vault: object): Reader {
  let folder: string | undefined;
  let isPeek = false;
  const read = async (name?: string): Promise<{ names: string[]; bytes?: string }> => {
    try {
      return JSON.parse(
        await askNode(JSON.stringify({ do: "read", vault, folder, name, isPeek })),
      );
    } catch (thrown) {
      throw name === undefined ? thrown : asOutage(thrown);
    }
  };
  return {
    folders: async () => (await read()).names,
    lock(locked, mode) {
      folder = locked;
      isPeek = mode === "peek";
      return Promise.resolve();
    },
    list: async () => (await read()).names,
    async get(name) {
      const { bytes } = await read(name);
      return bytes === undefined ? undefined : Uint8Array.fromBase64(bytes);
    },
    close() {},
  };
}

function asOutage(thrown: unknown): unknown {
  return errnoOf(thrown) === Errno.EHOSTUNREACH ? new Outage("EHOSTUNREACH", reasonOf(thrown)) : thrown;
}
