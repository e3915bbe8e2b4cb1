import type { Tree } from "../../9p/mod.ts";
import { volumeOf, volumesOf } from "../../faces/client/control/mod.ts";
import type { SetupForm } from "../../faces/setup/mod.ts";
import { visible } from "../../lib/text/escape.ts";
import { httpFolder, isInMesh } from "../../node/home/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { listDirectory } from "../../os/libc/mod.ts";
import { exists, Exit, ignoreErrnoSync, isWithin } from "../../os/mod.ts";
import { realFolder } from "../../servers/host/mounts/mount_table.ts";
import { foldersOf } from "../jobs/folders/folder_files.ts";
import { setUpInOwnVolume } from "../jobs/folders/set_up_folder.ts";
import { createMesh, newRecoveryKey } from "../jobs/mesh/create_mesh.ts";
import { joinByNode, otherNameText } from "../jobs/mesh/join_mesh.ts";
import { shareSynced, shareVolume, termsText } from "../jobs/sharing/share.ts";
import { subscribeOn } from "../jobs/sharing/subscribe.ts";
import { backUp } from "../jobs/vaults/back_up.ts";
import { bucketSettings } from "../jobs/vaults/bucket_settings.ts";
import { loadFormat, vaultsOf } from "../jobs/vaults/client.ts";
import { type Form, homeOption, isPath, restoreCommand } from "./form_text.ts";
import { checkBackup, deleteVolume, removeBackup, removeFolderBy } from "./upkeep_forms.ts";
import { freeVolumeName } from "../jobs/folders/default_place.ts";
import { lastRemoved } from "../folders/known_folders.ts";
import { formerSyncOf, removedFolders } from "../jobs/folders/removed_folders.ts";
import { newVolumeNameOf } from "../jobs/folders/volume_name.ts";
import type { WebFrontEnd } from "./web_front_end.ts";
import type { VolumeStatus } from "../mesh/mod.ts";
import { meshStatusOf } from "../jobs/mesh/order_mesh.ts";
import { isClosedOnDisk } from "../folders/sync/disk/closed_folder.ts";
import { Devices } from "../../faces/access/mod.ts";

/** Runs the job that a form asks for. */
export function runForm(ui: WebFrontEnd, tree: Tree, form: SetupForm): Promise<void> {
  switch (form.kind) {
    case "folder":
      return addFolder(ui, tree, form);
    case "backup":
      return backup(ui, tree, form);
    case "create":
      return create(ui, tree, form);
    case "join":
      return join(ui, tree, form);
    case "share":
      return share(ui, tree, form);
    case "accept":
      return accept(ui, tree, form);
    case "remove-folder":
      return removeFolderBy(ui, tree, form);
    case "remove-backup":
      return removeBackup(ui, tree, form);
    case "delete-volume":
      return deleteVolume(ui, tree, form);
    case "check-backup":
      return checkBackup(ui, tree, form);
  }
}

async function addFolder(ui: WebFrontEnd, tree: Tree, form: Form<"folder">): Promise<void> {
  const folder = withUserFolder(form.folder);
  const isSynced = (await foldersOf(tree)).some((one) => one.folder === realFolder(folder));
  // A form does not complete paths as a shell does, and a mistyped folder would be "in sync".
  if (!isSynced && !exists(folder)) ui.confirm(`There is no folder ${folder}. Create it?`);
  await setUpInOwnVolume(
    ui,
    tree,
    folder,
    { name: form.as ?? newVolumeNameOf(folder), isChosen: form.as !== undefined },
    form,
  );
}

async function backup(ui: WebFrontEnd, tree: Tree, form: Form<"backup">): Promise<void> {
  const { source, vault, keyId: id, keySecret: secret, paperKey } = form;
  if (!id !== !secret) throw new Exit("usage", "Enter both the access key ID and the secret access key");
  // The job would otherwise look for a folder of that name in the node's working directory.
  if (!isPath(source)) await volumeOf(tree, source);
  await checkFolderOptions(tree, form);
  if (isPath(source)) await confirmSeparateBackup(ui, tree, realFolder(withUserFolder(source)));
  await backUp(ui, tree, {
    what: withUserFolder(source),
    name: withUserFolder(vault),
    settings: isPath(vault) ? undefined : bucketSettings(form, id && secret ? { id, secret } : undefined),
    given: paperKey && (await loadFormat()).paperKeyIn(paperKey),
    handOverKey(made) {
      if (made) return ui.savedKey(made, restoreCommand(form));
      if (ui.run.savedKey === undefined) return undefined;
      throw new Exit(
        "failed",
        "The key that you have just saved opens nothing, since another backup has set the paper key meanwhile. " +
          "Keep that backup's key, and start this one again",
      );
    },
  }, form);
}

/** A folder that was removed would get a second volume, and all its files would be stored again. */
async function confirmSeparateBackup(ui: WebFrontEnd, tree: Tree, folder: string): Promise<void> {
  const former = await formerSyncOf(tree, folder);
  // The job continues the backup of such a folder by itself.
  if (former?.entry.backup) return;
  const volume = former?.volume ?? newVolumeNameOf(folder);
  const isInUse = (await foldersOf(tree)).some((one) =>
    one.folder === folder || isWithin(one.path, `/vol/${volume}`)
  );
  if (isInUse || !(await vaultsOf(tree)).vaults.some((row) => row.volume === volume)) return;
  const origin = former ?? lastRemoved((await removedFolders(tree)).filter((one) => one.volume === volume));
  ui.confirm(
    `The volume ${volume} has a backup, and no folder now. ${
      origin ? `It came from the folder ${origin.entry.folder}. ` : ""
    }If it was this folder's, cancel and use "Add a folder" to go on with that backup.\n` +
      "Start a separate backup, which stores all files again?",
  );
}

/** The job refuses these too, but its advice names options that only the command has. */
async function checkFolderOptions(
  tree: Tree,
  { source, exclude, excludeCaches, thin }: Form<"backup">,
): Promise<void> {
  const leavesOut = exclude?.length || excludeCaches;
  if (!isPath(source) && (leavesOut || thin)) {
    throw new Exit(
      "usage",
      `"Leave out" and "Thin folder" are for a folder, and ${source} is a volume: write the folder's path`,
    );
  }
  const folder = isPath(source) && realFolder(withUserFolder(source));
  if (leavesOut && (await foldersOf(tree)).some((one) => one.folder === folder && !one.backup)) {
    throw new Exit(
      "usage",
      visible(
        `${folder} is a synced folder: put the patterns into a file .lux9ignore at its top, and clear "Leave out" here`,
      ),
    );
  }
}

async function create(ui: WebFrontEnd, tree: Tree, { mesh, name }: Form<"create">): Promise<void> {
  // The node would refuse too, but only after the user has saved a key.
  if (isInMesh(ui.run.home)) {
    throw new Exit("failed", "This node is already in a mesh: lux9 mesh leave leaves it");
  }
  await createMesh(tree, mesh, name, ui.savedKey(newRecoveryKey(), "lux9 mesh revoke NODE --recovery"));
  ui.print(`Created the mesh ${mesh}. This node is called ${name}`);
}

async function join(ui: WebFrontEnd, tree: Tree, { invitation, name }: Form<"join">): Promise<void> {
  ui.progress.tell("Contacting the node that made the invitation");
  const { mesh, node } = await joinByNode(tree, invitation, name);
  ui.print(`Joined the mesh ${mesh} as ${node}`);
  if (node !== name) ui.note(otherNameText(name, node));
}

async function share(ui: WebFrontEnd, tree: Tree, form: Form<"share">): Promise<void> {
  const { source } = form;
  if (form.readOnly && form.writable) {
    throw new Exit("usage", 'Choose "Read-only" or "No longer read-only", not both');
  }
  await confirmWiderTerms(ui, tree, form);
  const options = {
    ...form,
    with: form.with?.join(","),
    readOnly: form.writable ? false : form.readOnly,
    sync: true,
  };
  if (isPath(source)) return await shareSynced(ui, tree, withUserFolder(source), options);
  if (form.as || form.thin) {
    throw new Exit(
      "usage",
      `"Name of the volume" and "Thin folder" are for a folder, and ${source} is a volume`,
    );
  }
  await shareVolume(ui, tree, (await volumeOf(tree, source)).name, options);
}

/** The form may have been drawn before the share got its limits, and then starts at "all nodes". */
async function confirmWiderTerms(ui: WebFrontEnd, tree: Tree, form: Form<"share">): Promise<void> {
  const { source } = form;
  const folder = isPath(source) && realFolder(withUserFolder(source));
  const synced = (await foldersOf(tree)).find((one) => one.folder === folder);
  const before = (await meshStatusOf(tree)).volumes.find(({ here }) =>
    synced ? here?.at.includes(synced.path) : here?.name === source
  );
  if (before?.with === undefined || form.with?.join() !== "all") return;
  ui.confirm(`${source} is already shared with ${termsText(before)}. Share it with all nodes instead?`);
}

async function accept(ui: WebFrontEnd, tree: Tree, form: Form<"accept">): Promise<void> {
  const folder = realFolder(withUserFolder(form.folder));
  const { volumes = [] } = isInMesh(ui.run.home) ? await meshStatusOf(tree) : {};
  const shared = volumes.find(({ name }) => name === form.volume);
  const as = form.as ?? (shared && await nameForAccepted(tree, shared, folder));
  // In a picker it is easy to choose the parent of the folder that was meant.
  if (ignoreErrnoSync(["ENOENT"], () => listDirectory(folder))?.length) {
    const effect = form.receiveOnly || shared?.access === "read"
      ? `The files of ${form.volume} will be put among them. Where a name is taken, your file is renamed, and stays on this machine`
      : `They will be merged with ${form.volume}, and sent to the other nodes`;
    ui.confirm(`${folder} already has files. ${effect}. Continue?`);
  }
  // The volume's mode is the same on all nodes, so this one cannot close it as it does a new volume.
  if (isClosedOnDisk(folder) && await hasOtherUsers(tree, ui.run.home)) {
    ui.confirm(
      `${folder} is closed to other users on disk, but this node's other users may be able to read its files ` +
        `at /vol/${as ?? form.volume}, unless a policy rule keeps them out. Continue?`,
    );
  }
  try {
    await subscribeOn(ui, tree, form.volume, {
      ...form,
      as,
      sync: withUserFolder(form.folder),
      home: homeOption(ui.run.home),
    });
  } catch (thrown) {
    // The node goes on with the volume's copy by itself, but does not add the folder.
    if (!(await foldersOf(tree)).some((one) => one.folder === folder)) {
      ui.warn(visible(`${folder} is not synced yet`));
    }
    throw thrown;
  }
}

/** Undefined unless this node has a volume of its own under the shared one's name. */
async function nameForAccepted(
  tree: Tree,
  shared: VolumeStatus,
  folder: string,
): Promise<string | undefined> {
  if (shared.here) return undefined;
  const synced = (await foldersOf(tree)).find((one) => one.folder === folder);
  const own = (await volumesOf(tree)).find(({ name }) => name === shared.name);
  if (own === undefined || own.volume === shared.volume) return undefined;
  if (synced === undefined) return await freeVolumeName(tree, shared.name);
  throw new Exit(
    "failed",
    visible(
      `${folder} is synced with ${synced.path} already. Use "Remove a folder" first, which keeps its files, and then accept it again`,
    ),
  );
}

/** Whether a token or a listener admits anybody but the owner. The status also has the listeners from the command line. */
async function hasOtherUsers(tree: Tree, home: string): Promise<boolean> {
  if (new Devices(httpFolder(home)).list().some(({ user }) => user !== undefined)) return true;
  const { listen }: { listen: string[] } = JSON.parse(await tree.readText("/status.json"));
  return listen.some((text) => /,users=(none|trust)\b/.test(text));
}
