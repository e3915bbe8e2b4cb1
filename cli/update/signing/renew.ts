import type { Command } from "../../base/command_line/command.ts";
import { exists, NineError, resolvePath } from "../../../os/mod.ts";
import { Publisher } from "../../../node/releases/repository/mod.ts";
import { note, print, printJson, visible, warn } from "../../base/output.ts";
import { confirmed } from "../../base/terminal/confirmed.ts";
import {
  dateText,
  keepPlace,
  openPlace,
  publishing,
  type PublishOptions,
  type RepositoryKind,
  requireOutside,
  withPublishOptions,
} from "./publishing.ts";
import { DRY_RUN, would } from "../../base/command_line/dry_run.ts";
import { createRootKey, readRootKey } from "./root_key_file.ts";
import { planTakeover, type Takeover } from "./take_over.ts";

interface RekeyOptions extends PublishOptions {
  readonly rootKey: string;
  readonly newRootKey?: string;
  readonly yes?: boolean;
}

export function defineRefresh(command: Command, kind: RepositoryKind): void {
  withPublishOptions(command, kind)
    .details(`
Signatures expire, so that nobody can keep a node on an old list unnoticed. Every publish renews them. While they are
expired, nodes keep running, and install nothing new. This command also repairs damaged metadata.

Examples:
  lux9 ${kind.command} refresh
  lux9 ${kind.command} refresh --valid 30d`)
    .action((options: PublishOptions) =>
      publishing(kind, options, async (publisher) => {
        await publisher.sign();
        if (options.json) printJson({ expires: new Date(publisher.expiresMs) });
        else print(`The signatures are valid until ${dateText(publisher.expiresMs)}`);
      })
    );
}

export function defineRekey(command: Command, kind: RepositoryKind): void {
  withPublishOptions(command, kind)
    .requiredOption("--root-key <file>", "the root key that init has written")
    .option("--new-root-key <file>", "also replace the root key, and write the new one there")
    .option("-y, --yes", "where the old key's folder is lost: sign the repository's contents without asking")
    .option(...DRY_RUN)
    .details(`
For a signing key that was stolen or lost, and for a root that expires after ten years. Nodes learn of the new key by
themselves, and refuse the old one from then on. Only what was published from this key folder is signed again.
On another admin, this command moves the publishing there.

Examples:
  lux9 ${kind.command} rekey --root-key /media/stick/root.key
  lux9 ${kind.command} rekey --root-key root.key --new-root-key next.key`)
    .action((options: RekeyOptions) => rekey(kind, options));
}

async function rekey(
  kind: RepositoryKind,
  given: RekeyOptions,
): Promise<void> {
  const rootKey = await readRootKey(given.rootKey);
  await using stack = new AsyncDisposableStack();
  let takeover: Takeover | undefined;
  const { options, place } = await openPlace(kind, given, stack, async (tree) => {
    takeover = await planTakeover(tree, kind);
  });
  const newRootFile = given.newRootKey === undefined ? undefined : resolvePath(given.newRootKey);
  if (newRootFile !== undefined) {
    if (place.folder !== undefined) requireOutside(newRootFile, place.folder);
    if (exists(newRootFile)) {
      throw new NineError("EEXIST", `${newRootFile} exists: name a new file with --new-root-key`);
    }
  }
  const steps = {
    takeOver: takeover?.run,
    newRootKey: newRootFile === undefined ? undefined : () => createRootKey(newRootFile, "--new-root-key"),
  };
  const { publisher, dropped } = await Publisher.rekey(options, rootKey, (targets) => {
    note(`This machine has no record of what was published. The repository lists:`);
    for (const [path, { sha256 }] of targets) note(`  ${visible(path)}  ${sha256}`);
    confirmed("Sign all of these with the new key?", given.yes || given.dryRun, "The key was not replaced");
  }, steps);
  stack.use(publisher);
  if (given.dryRun) {
    return would([
      ...takeover ? [`take the volume ${kind.volume} over from ${takeover.owner}`] : [],
      `replace the signing key of ${options.store.label}`,
      ...newRootFile ? [`replace the root key, and write the new one to ${newRootFile}`] : [],
      ...dropped.map((path) => `stop signing ${path}`),
    ], given.json);
  }
  await keepPlace(options.keyFolder, place);
  if (given.json) printJson({ signingKey: publisher.keyFile, rootKey: newRootFile, dropped });
  else {
    if (takeover) print(`This node has taken the volume ${kind.volume} over from ${visible(takeover.owner)}`);
    print(`The new signing key is ${visible(publisher.keyFile)}. Nodes refuse the old one from now on`);
    if (newRootFile) {
      print(`The new root key is ${visible(newRootFile)}. Move it off this machine, and destroy the old one`);
    }
  }
  for (const path of dropped) warn(`${visible(path)} was not published from here, and is no longer signed`);
}
