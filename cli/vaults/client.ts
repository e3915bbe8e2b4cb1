import { resolve } from "node:path";
import type { Tree } from "../../9p/mod.ts";
import { ask } from "../../faces/client/control/mod.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { asUsage, Exit } from "../exit.ts";
import { progress } from "../terminal/mod.ts";
import type { HolderChange, VaultRow } from "../../services/vaults/mod.ts";
import { Pace } from "../terminal/pace.ts";
import { parseSize } from "../../lib/amounts.ts";
import { visible } from "../output.ts";
import { announceLosses } from "../announce_losses.ts";

export const KEY_HELP = "the file with the paper key (default: ask, or read the standard input)";

const PROGRESS_MS = 500;
const KEY_FILE_BYTES_MAX = 4096;

/** The contents of `/vaults.json`. */
interface Vaults {
  readonly vaults: VaultRow[];
  /** Read so far by a restore or check that runs. */
  readonly restoredBytes?: number;
  /** Why that restore or check is waiting for its provider. */
  readonly restoreWaiting?: string;
}

export async function vaultsOf(tree: Tree): Promise<Vaults> {
  const bytes = await tree.readFile("/vaults.json").catch((thrown) => {
    const errno = errnoOf(thrown);
    if (errno === Errno.EACCES) throw new NineError(errno, "Only the node's owner may use vaults");
    if (errno !== Errno.ENOENT) throw thrown;
    throw new NineError(errno, "This tree has no /vaults.json: it is an older node, or a part of a tree");
  });
  return JSON.parse(new TextDecoder().decode(bytes));
}

/** Gives a command to the node, and shows the progress until its answer comes. */
export async function askVaults<Answer>(tree: Tree, command: object): Promise<Answer> {
  await vaultsOf(tree);
  const pace = new Pace();
  let isOver = false;
  const timer = Deno.stderr.isTerminal() && setInterval(async () => {
    // Only the progress line depends on this.
    const { vaults, restoredBytes, restoreWaiting } = await vaultsOf(tree).catch((): Vaults => ({
      vaults: [],
    }));
    const bytes = restoredBytes ?? vaults.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
    if (isOver) return;
    if (restoreWaiting) progress.tell(visible(`Waiting for the provider: ${restoreWaiting}`));
    else if (bytes > 0) progress.tell(pace.text(bytes));
  }, PROGRESS_MS);
  try {
    return JSON.parse(await ask(tree, [JSON.stringify(command)], "/vaults.ctl"));
  } finally {
    isOver = true;
    if (timer) clearInterval(timer);
    progress.end();
  }
}

/** The node decides whether the word names a member or a folder. */
export function vaultArgument(name: string): { name: string; path?: string } {
  if (name.startsWith("s3://")) return { name: name.replace(/\/+$/, "") };
  // Otherwise a mistyped bucket would be a folder on this machine.
  if (/^(s3:|\w+:\/\/)/i.test(name)) {
    throw new Exit(
      "usage",
      "A bucket is written s3://BUCKET/PREFIX, with --endpoint URL. A folder of that name begins with ./",
    );
  }
  return { name, path: resolve(name) };
}

/** Announces what a change to one of the node's vaults would make unreachable. Returns the vault's row, if the node uses it. */
export async function announceVaultLosses(
  tree: Tree,
  change: Extract<HolderChange, { vault: string }>,
): Promise<VaultRow | undefined> {
  const names = Object.values(vaultArgument(change.vault));
  const row = (await vaultsOf(tree)).vaults.find(({ volume, vault }) =>
    volume === change.volume && names.includes(vault)
  );
  // Removing the old address of a vault hands its contents over to the new one.
  const isMove = change.kind === "remove-vault" && row?.sameAs !== undefined;
  if (row && !isMove) await announceLosses(tree, { ...change, vault: row.vault });
  return row;
}

/** The size of a cache, as typed. */
export function boundIn(text: string): number {
  const bytes = parseSize(text);
  if (Number.isSafeInteger(bytes) && bytes >= 1e6) return bytes;
  throw new Exit(
    "usage",
    `${JSON.stringify(text)} is no bound: write a size of 1MB or more, as 500MB or 20GiB`,
  );
}

/** The paper key from a file. For `-` it comes from the standard input, or is asked for on a terminal. */
export async function readPaperKey(file: string): Promise<string> {
  const text = file === "-" && Deno.stdin.isTerminal() ? prompt("Paper key:") ?? "" : await readSome(file);
  if (text.trim() === "") throw new Exit("usage", "No paper key came: type it, or name its file with --key");
  const { paperKeyIn } = await loadFormat();
  return asUsage(() => paperKeyIn(text));
}

export function loadFormat(): Promise<typeof import("../../services/vaults/format/mod.ts")> {
  return import(import.meta.resolve("../../services/vaults/format/mod.ts"));
}

async function readSome(file: string): Promise<string> {
  if (/^AGE-SECRET-KEY-/i.test(file)) {
    throw new Exit(
      "usage",
      "--key takes a file, as other users can see a command line: --key - asks for the key",
    );
  }
  let text = "";
  for await (const piece of file === "-" ? Deno.stdin.readable : (await Deno.open(file)).readable) {
    text += new TextDecoder().decode(piece);
    if (text.length > KEY_FILE_BYTES_MAX) {
      throw new Exit("usage", `The paper key is one line, and this has over ${KEY_FILE_BYTES_MAX} bytes`);
    }
  }
  return text;
}
