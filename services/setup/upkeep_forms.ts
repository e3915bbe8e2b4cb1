/** The forms that check or remove what the others have set up. */
import type { Tree } from "../../9p/mod.ts";
import { visible } from "../../lib/text/escape.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";
import { counted } from "../../lib/text/counted.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { Exit, isWithin } from "../../os/mod.ts";
import { meshStatusOf } from "../jobs/mesh/order_mesh.ts";
import { folderOf, foldersOf, orderFolder, unmountAndDelete } from "../jobs/folders/folder_files.ts";
import { removeFolder } from "../jobs/folders/remove_folder.ts";
import { checkVault, checkVerdict, reportRestored } from "../jobs/vaults/check_vault.ts";
import {
  announceVaultLosses,
  loadFormat,
  lostFolderOf,
  vaultArgument,
  vaultsOf,
} from "../jobs/vaults/client.ts";
import { removeVault } from "../jobs/vaults/remove_vault.ts";
import { syncVaults } from "../jobs/vaults/sync_vaults.ts";
import type { Form } from "./form_text.ts";
import type { WebFrontEnd } from "./web_front_end.ts";

export async function removeFolderBy(
  ui: WebFrontEnd,
  tree: Tree,
  form: Form<"remove-folder">,
): Promise<void> {
  const folder = await folderOf(tree, withUserFolder(form.folder));
  const row = (await foldersOf(tree)).find((one) => one.folder === folder);
  if (!row) throw new Exit("failed", visible(`${folder} is not synced: Overview lists the folders`));
  ui.confirm(
    `The files stay in ${folder}, and ${row.path} keeps its copy and the history. ` +
      "Later changes reach no other node and no backup.\nStop syncing this folder?",
  );
  await removeFolder(ui, tree, folder, { isThin: row.thin === true });
  if (await lostFolderOf(tree, folder)) {
    await orderFolder(tree, ["retire", folder]);
    ui.print("Its backup keeps what it has, and gets no more changes of this folder");
  }
}

export async function removeBackup(ui: WebFrontEnd, tree: Tree, form: Form<"remove-backup">): Promise<void> {
  const { volume, vault } = await ownBackup(tree, form);
  await announceVaultLosses(ui, tree, { kind: "remove-vault", volume, vault });
  ui.confirm(
    `The copy in ${vault} stays, and the paper key still opens it.\nStop backing up ${volume} there?`,
  );
  ui.print(await removeVault(ui, tree, { volume, vault, drops: false }));
}

/** For the volume that a removed folder has left. One that anything else uses is refused before it is unmounted. */
export async function deleteVolume(
  ui: WebFrontEnd,
  tree: Tree,
  { volume }: Form<"delete-volume">,
): Promise<void> {
  const { at, files } = await volumeOf(tree, volume);
  const refuse = (reason: string) => new Exit("failed", visible(`The volume ${volume} ${reason}`));
  const synced = (await foldersOf(tree)).find(({ path }) => at.some((place) => isWithin(path, place)));
  if (synced) throw refuse(`is synced with ${synced.folder}: use "Remove a folder" first`);
  if ((await vaultsOf(tree)).vaults.some((row) => row.volume === volume)) {
    throw refuse('has a backup: use "Remove a backup" first');
  }
  if (isInMesh(ui.run.home) && (await meshStatusOf(tree)).volumes.some(({ here }) => here?.name === volume)) {
    throw refuse(`is shared with other nodes: see lux9 help unshare, or lux9 help unsubscribe`);
  }
  if (at.join() !== `/vol/${volume}`) throw refuse("is not just at its usual place: see lux9 help volume rm");
  ui.confirm(
    `This deletes the ${
      counted(files, "file")
    } of the volume ${volume}, and all their history. It cannot be undone. ` +
      "A folder that was synced with it keeps its files.\nDelete the volume?",
  );
  await unmountAndDelete(tree, volume);
  ui.print(`Deleted the volume ${volume}`);
}

export async function checkBackup(ui: WebFrontEnd, tree: Tree, form: Form<"check-backup">): Promise<void> {
  const { volume, vault } = await ownBackup(tree, form);
  if (!form.paperKey) {
    throw new Exit("usage", "Enter the paper key: the check shows that it opens the backup");
  }
  const paperKey = (await loadFormat()).paperKeyIn(form.paperKey);
  if (form.repair) await syncVaults(ui, tree, { volume, heals: true });
  const rows = await checkVault(ui, tree, { volume, vault: vaultArgument(vault), paperKey });
  const advice = form.repair
    ? "This node could not repair it"
    : 'To mend it, go back and choose "Repair it first"';
  reportRestored(ui, rows, {
    verdict: (row) => checkVerdict(row, advice),
    timeText: (time) => time,
  });
}

async function ownBackup(
  tree: Tree,
  { backup }: { backup: string },
): Promise<{ volume: string; vault: string }> {
  const row = (await vaultsOf(tree)).vaults.find(({ volume, vault }) => `${volume} in ${vault}` === backup);
  if (row) return row;
  throw new Exit("failed", visible(`This node has no backup ${backup}: Overview lists them`));
}
