import { InvalidArgumentError } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import type { Tree } from "../../../9p/mod.ts";
import { order, volumesOf } from "../../../faces/client/control/mod.ts";
import { resolvePath } from "../../../os/mod.ts";
import { Publisher } from "../../../node/releases/repository/mod.ts";
import { Exit } from "../../base/exit.ts";
import { meshStatusOf, orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { print, printJson, visible, warn } from "../../base/output.ts";
import {
  isShared,
  keepPlace,
  openPlace,
  type PublishOptions,
  type RepositoryKind,
  requireOutside,
  withPublishOptions,
} from "./publishing.ts";
import { createRootKey } from "./root_key_file.ts";

interface Options extends PublishOptions {
  readonly rootKey: string;
  readonly publisher?: string;
}

export function defineInit(command: Command, kind: RepositoryKind): void {
  withPublishOptions(command, kind)
    .option("--root-key <file>", "where to write the root key", `lux9-${kind.command}-root.key`);
  if (kind.command === "registry") {
    command.option("--publisher <name>", "the name that users see (default: this machine's)", publisherName);
  }
  command
    .details(`
Makes two keys, neither of which is a key of the mesh. The signing key stays in the data directory. The root key only replaces
signing keys: move it off this machine. Without --repository, the repository is the new volume ${kind.volume}, which is
shared read-only with the mesh.

Examples:
  lux9 ${kind.command} init
  lux9 ${kind.command} init --root-key /media/stick/root.key
  lux9 ${kind.command} init --repository /var/www/lux9`)
    .action((options: Options) => init(kind, options));
}

async function init(kind: RepositoryKind, given: Options): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const { options, place, tree } = await openPlace(kind, given, stack, (tree) => makeVolume(tree, kind));
  const rootFile = resolvePath(given.rootKey);
  if (place.folder !== undefined) requireOutside(rootFile, place.folder);
  await Publisher.requireNew(options);
  const rootKey = await createRootKey(rootFile, "--root-key");
  await keepPlace(options.keyFolder, { ...place, publisher: given.publisher });
  const { root, keyFile } = stack.use(await Publisher.create(options, rootKey));
  const wasShared = tree && await isShared(tree, kind);
  if (wasShared === false) await orderMesh(tree!, ["share", kind.volume, "read-only"]);
  const repository = options.store.label;
  if (given.json) printJson({ repository, root, rootKey: rootFile, signingKey: keyFile });
  else {
    print(
      `Repository:  ${visible(repository)}${wasShared === false ? ", shared read-only with the mesh" : ""}`,
    );
    print(`Fingerprint: ${root}`);
    print(`Signing key: ${visible(keyFile)}`);
    print(`Root key:    ${visible(rootFile)}`);
    print("Move the root key off this machine: only it can replace a stolen signing key");
  }
  if (wasShared !== undefined && (await meshStatusOf(tree!)).role !== "admin") {
    warn("This node is no admin, so other nodes trust the repository only if they are given its fingerprint");
  }
}

/** A volume with other files must not be shared by surprise. */
async function makeVolume(tree: Tree, { volume, command }: RepositoryKind): Promise<void> {
  const there = (await volumesOf(tree)).find(({ name }) => name === volume);
  if (!there) {
    const mesh = await meshStatusOf(tree).catch(() => undefined);
    const isAdmin = (node: string) =>
      mesh?.members.some(({ name, role }) => name === node && role === "admin");
    const other = mesh?.volumes.find(({ name, sharer }) => name === volume && isAdmin(sharer));
    if (other) {
      throw new Exit(
        "failed",
        `${other.sharer} shares the volume ${volume} already: publish there, or take over with lux9 ${command} rekey`,
      );
    }
    return await order(tree, ["volume", "create", volume], "/ctl");
  }
  const names = await Array.fromAsync(tree.list(there.at[0] ?? `/vol/${volume}`), ({ name }) => name);
  if (names.every((name) => [".", "..", "metadata", "targets", "objects"].includes(name))) return;
  throw new Exit(
    "failed",
    `This node has a volume ${volume} with other files: move them away, or use lux9 ${command} init --repository`,
  );
}

function publisherName(text: string): string {
  if (/^\P{C}{1,100}$/u.test(text)) return text;
  throw new InvalidArgumentError("Write 1 to 100 characters on one line.");
}
