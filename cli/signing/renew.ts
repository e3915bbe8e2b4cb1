import type { Command } from "../command_line/command.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { Publisher } from "../../node/releases/repository/mod.ts";
import { secretInPem, type SigningKey, signingKey } from "../../lib/signing/mod.ts";
import { note, print, printJson, visible, warn } from "../output.ts";
import { confirmed } from "../terminal/confirmed.ts";
import {
  dateText,
  keepPlace,
  openPlace,
  publishing,
  type PublishOptions,
  type RepositoryKind,
  withPublishOptions,
} from "./publishing.ts";
import { DRY_RUN, would } from "../command_line/dry_run.ts";

const KEY_BYTES_MAX = 4096;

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
    .option("-y, --yes", "where the old key's folder is lost: sign the repository's contents without asking")
    .option(...DRY_RUN)
    .details(`
For a signing key that was stolen or lost, and for a root that expires after ten years. Nodes learn of the new key by
themselves, and refuse the old one from then on. Only what was published from this key folder is signed again.

Examples:
  lux9 ${kind.command} rekey --root-key /media/stick/root.key`)
    .action((options: PublishOptions & { rootKey: string; yes?: boolean }) => rekey(kind, options));
}

async function rekey(
  kind: RepositoryKind,
  given: PublishOptions & { rootKey: string; yes?: boolean },
): Promise<void> {
  const rootKey = await readKey(given.rootKey);
  await using stack = new AsyncDisposableStack();
  const { options, place } = await openPlace(kind, given, stack);
  const { publisher, dropped } = await Publisher.rekey(options, rootKey, (targets) => {
    note(`This machine has no record of what was published. The repository lists:`);
    for (const [path, { sha256 }] of targets) note(`  ${visible(path)}  ${sha256}`);
    confirmed("Sign all of these with the new key?", given.yes || given.dryRun, "The key was not replaced");
  });
  stack.use(publisher);
  if (given.dryRun) {
    return would([
      `replace the signing key of ${options.store.label}`,
      ...dropped.map((path) => `stop signing ${path}`),
    ], given.json);
  }
  await keepPlace(options.keyFolder, place);
  if (given.json) printJson({ signingKey: publisher.keyFile, dropped });
  else print(`The new signing key is ${visible(publisher.keyFile)}. Nodes refuse the old one from now on`);
  for (const path of dropped) warn(`${visible(path)} was not published from here, and is no longer signed`);
}

async function readKey(path: string): Promise<SigningKey> {
  try {
    // It may come through a pipe, as from a password manager.
    using file = await Deno.open(path);
    const bytes = new Uint8Array(KEY_BYTES_MAX);
    let length = 0;
    for (let count; length < bytes.length && (count = await file.read(bytes.subarray(length)));) {
      length += count;
    }
    return signingKey(secretInPem(new TextDecoder().decode(bytes.subarray(0, length))));
  } catch (thrown) {
    throw new NineError("EINVAL", `${path} is no Ed25519 key in PEM, as init writes it: ${reasonOf(thrown)}`);
  }
}
