import { InvalidArgumentError, Option } from "commander";
import { z } from "zod";
import type { Command } from "../../base/command_line/command.ts";
import type { Tree } from "../../../9p/mod.ts";
import { volumeOf } from "../../../faces/client/control/mod.ts";
import { ignoreErrno, isWithin, replaceFile, resolvePath } from "../../../os/mod.ts";
import { parseJson, SHA256 } from "../../../node/releases/manifest/mod.ts";
import {
  folderStore,
  Publisher,
  type PublisherOptions,
  type RepositorySource,
  treeStore,
  webSource,
} from "../../../node/releases/repository/mod.ts";
import { Exit } from "../../base/exit.ts";
import { homeOf } from "../../base/home.ts";
import { secondsOf } from "../../base/command_line/option_values.ts";
import { meshStatusOf } from "../../../services/jobs/mesh/order_mesh.ts";
import { note } from "../../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";

export interface RepositoryKind {
  /** The word after `lux9`, and the folder in the home. */
  readonly command: "release" | "registry";
  readonly volume: string;
}

export interface PublishOptions extends ConnectAndJsonOptions {
  readonly keys?: string;
  readonly repository?: string;
  /** Seconds. */
  readonly valid?: number;
}

/** Kept beside the keys, so that only `init` needs these options. */
const PUBLISH_TARGET = z.object({ folder: z.string().optional(), publisher: z.string().optional() });
type PublishTarget = z.infer<typeof PUBLISH_TARGET>;

export interface OpenTarget {
  readonly options: PublisherOptions;
  readonly place: PublishTarget;
  /** Absent for a folder. */
  readonly tree?: Tree;
}

export function withPublishOptions(command: Command, { command: word, volume }: RepositoryKind): Command {
  return withConnectOptions(command)
    .option(
      "--repository <folder>",
      `a folder of this machine (default: as at init, else the volume ${volume})`,
    )
    .option("--keys <folder>", `where the signing key is (default: ${word}/keys in the data directory)`)
    .option("--valid <time>", "how long signatures are valid (default: as before, at first 90d)", secondsOf)
    .option("--json", "as JSON");
}

export function reasonOption(): Option {
  return new Option("--reason <text>", "shown to those who ask for it")
    .argParser(
      (text) => {
        if (text.length > 1000) throw new InvalidArgumentError("It has more than 1000 characters.");
        return text;
      },
    );
}

export function fingerprintOf(text: string): string {
  if (SHA256.safeParse(text).success) return text;
  throw new InvalidArgumentError("Write the 64 digits that init has printed.");
}

/** Runs `use` with the open repository. */
export async function publishing<T>(
  kind: RepositoryKind,
  given: PublishOptions,
  use: (publisher: Publisher, place: PublishTarget) => Promise<T>,
): Promise<T> {
  await using stack = new AsyncDisposableStack();
  Publisher.requireKeys(keyFolderOf(kind, given), `lux9 ${kind.command}`);
  const { options, place, tree } = await openPlace(kind, given, stack);
  const result = await use(stack.use(await Publisher.open(options)), place);
  if (tree && await isShared(tree, kind) === false) {
    note(
      `The volume ${kind.volume} is not shared: lux9 share ${kind.volume} --read-only sends it to other nodes`,
    );
  }
  return result;
}

/** `prepare` runs before a volume is looked for. */
export async function openPlace(
  kind: RepositoryKind,
  given: PublishOptions,
  stack: AsyncDisposableStack,
  prepare?: (tree: Tree) => Promise<void>,
): Promise<OpenTarget> {
  const keyFolder = keyFolderOf(kind, given);
  const place = await placeOf(kind, given);
  const common = {
    keyFolder,
    command: `lux9 ${kind.command}`,
    isDry: given.dryRun,
    validMs: given.valid && Math.ceil(given.valid) * 1000,
  };
  if (place.folder !== undefined) {
    requireOutside(keyFolder, place.folder);
    return { options: { ...common, store: folderStore(place.folder) }, place };
  }
  const tree = stack.use(await connectToNode(given));
  await prepare?.(tree);
  const { at: [at = `/vol/${kind.volume}`] } = await volumeOf(tree, kind.volume);
  return { options: { ...common, store: treeStore(tree, at) }, place, tree };
}

export async function placeOf(kind: RepositoryKind, given: PublishOptions): Promise<PublishTarget> {
  if (given.repository !== undefined && isUrl(given.repository)) {
    throw new Exit("usage", "A web server cannot be written to: publish to a folder, and copy that there");
  }
  const file = `${keyFolderOf(kind, given)}/place.json`;
  const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(file));
  const kept = text === undefined ? {} : parseJson(PUBLISH_TARGET, text, file);
  return { ...kept, ...given.repository !== undefined && { folder: resolvePath(given.repository) } };
}

export function keepPlace(keyFolder: string, place: PublishTarget): Promise<void> {
  return replaceFile(`${keyFolder}/place.json`, JSON.stringify(place));
}

/** A repository is public, so no key may be in it. */
export function requireOutside(key: string, repository: string): void {
  if (!isWithin(key, repository)) return;
  throw new Exit("usage", `${key} is inside the repository, which others read: keep keys elsewhere`);
}

/** Undefined where the node is in no mesh. */
export async function isShared(tree: Tree, { volume }: RepositoryKind): Promise<boolean | undefined> {
  if (!await ignoreErrno(["ENOENT"], tree.stat("/mesh/status.json"))) return undefined;
  return (await meshStatusOf(tree)).volumes.some(({ here }) => here?.name === volume);
}

/** A web server, or a folder of this machine. */
export function sourceAt(place: string): RepositorySource {
  return isUrl(place) ? webSource(place) : folderStore(resolvePath(place));
}

export function dateText(ms: number): string {
  return Number.isFinite(ms)
    ? `${new Date(ms).toISOString().slice(0, 16).replace("T", " ")} UTC`
    : "an unknown date";
}

function isUrl(text: string): boolean {
  return /^https?:\/\//.test(text);
}

function keyFolderOf({ command }: RepositoryKind, { keys, home }: PublishOptions): string {
  return keys === undefined ? `${homeOf(home)}/${command}/keys` : resolvePath(keys);
}
