import { resolve } from "node:path";
import type { Tree } from "../../../9p/mod.ts";
import { ask } from "../../../faces/client/control/mod.ts";
import { Errno, errnoOf, Exit, ignoreErrno, NineError } from "../../../os/mod.ts";
import type { HolderChange, VaultRow } from "../../vaults/mod.ts";
import type { LostFolder } from "../../folders/texts/lost_folder_text.ts";
import { Pace } from "../pace.ts";
import { visible } from "../../../lib/text/escape.ts";
import { announceLosses } from "../announce_losses.ts";
import type { FrontEnd } from "../front_end.ts";

const PROGRESS_MS = 500;
/** These may wait for an hour, which they also say where no progress line is shown. */
const OUTLAST_OUTAGES: readonly unknown[] = ["restore", "restore-bounded", "check"];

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
    throw new NineError(errno, "This tree has no /vaults.json: it is not a node's root");
  });
  return JSON.parse(new TextDecoder().decode(bytes));
}

/** Set if a backup no longer gets this folder's changes, and waits for the user to continue or end it. */
export async function lostFolderOf(tree: Tree, folder: string): Promise<LostFolder | undefined> {
  const { vaults = [] } = await ignoreErrno(["ENOENT"], vaultsOf(tree)) ?? {};
  return vaults.flatMap(({ lostFolders = [] }) => lostFolders).find((one) => one.folder === folder);
}

/** Gives a command to the node, and shows the progress until its answer comes. */
export async function askVaults<Answer>(ui: FrontEnd, tree: Tree, command: object): Promise<Answer> {
  await vaultsOf(tree);
  const pace = new Pace();
  let isOver = false;
  let isWaiting = false;
  const mayWait = "do" in command && OUTLAST_OUTAGES.includes(command.do);
  const timer = (ui.showsProgress || mayWait) && setInterval(async () => {
    // Only the progress line and its note depend on this.
    const { vaults, restoredBytes, restoreWaiting } = await vaultsOf(tree).catch((): Vaults => ({
      vaults: [],
    }));
    const bytes = restoredBytes ?? vaults.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
    if (isOver) return;
    const waiting = restoreWaiting && visible(`Waiting for the provider: ${restoreWaiting}`);
    if (!ui.showsProgress) {
      if (waiting && !isWaiting) ui.note(waiting);
      isWaiting = Boolean(waiting);
    } else if (waiting) ui.progress.tell(waiting);
    else if (bytes > 0) ui.progress.tell(pace.text(bytes));
  }, PROGRESS_MS);
  try {
    return JSON.parse(await ask(tree, [JSON.stringify(command)], "/vaults.ctl"));
  } finally {
    isOver = true;
    if (timer) clearInterval(timer);
    ui.progress.end();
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
  ui: FrontEnd,
  tree: Tree,
  change: Extract<HolderChange, { vault: string }>,
): Promise<VaultRow | undefined> {
  const names = Object.values(vaultArgument(change.vault));
  const row = (await vaultsOf(tree)).vaults.find(({ volume, vault }) =>
    volume === change.volume && names.includes(vault)
  );
  // Removing the old address of a vault hands its contents over to the new one.
  const isMove = change.kind === "remove-vault" && row?.sameAs !== undefined;
  if (row && !isMove) await announceLosses(ui, tree, { ...change, vault: row.vault });
  return row;
}

export function loadFormat(): Promise<typeof import("../../vaults/format/mod.ts")> {
  return import(import.meta.resolve("../../vaults/format/mod.ts"));
}
