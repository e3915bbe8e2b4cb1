import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { Exit, isWithin, statIfThere } from "../../../os/mod.ts";
import { realFolder } from "../../../servers/host/mounts/mount_table.ts";
import { foldersOf, unmountAndDelete } from "../folders/folder_files.ts";
import { syncFolder } from "../folders/sync_folder.ts";
import { meshStatusOf, sharedVolumesOf } from "../mesh/order_mesh.ts";
import { orderTerms } from "../mesh/order_terms.ts";
import { confirmHistory } from "./confirm_history.ts";
import { confirmIgnored } from "./confirm_ignored.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { MeshStatus } from "../../mesh/mod.ts";
import { announceLosses } from "../announce_losses.ts";
import { freeVolumeName } from "../folders/default_place.ts";
import { formerSyncOf, removedFolders } from "../folders/removed_folders.ts";
import { newVolumeNameOf } from "../folders/volume_name.ts";
import { findMember } from "../../../lib/text/mesh_names.ts";
import type { PlainCopyOption } from "../folders/check_plain_copy.ts";
import { checkFolder } from "../folders/folder_space.ts";
import type { FrontEnd } from "../front_end.ts";
import { createVolumeFor } from "../folders/privacy.ts";

type VolumeStatus = MeshStatus["volumes"][number];

const ALL = "all";

export interface ShareOptions extends PlainCopyOption {
  /** Names of nodes, separated by commas, or `all`. A share keeps each of these three terms that is undefined. */
  with?: string;
  readOnly?: boolean;
  require?: string | false;
  /** A guest may get deleted and ignored files, and any node the ignored files that a backup includes. */
  withHistory?: boolean;
  as?: string;
  sync?: boolean;
  sendOnly?: boolean;
  thin?: boolean;
}

/** After an interruption, the same command goes on where it was. */
export async function shareSynced(
  ui: FrontEnd,
  tree: Tree,
  typed: string,
  options: ShareOptions,
): Promise<void> {
  const folder = realFolder(typed);
  await checkTerms(tree, options);
  const folders = await foldersOf(tree);
  const synced = folders.find((one) => one.folder === folder);
  const volumes = await volumesOf(tree);
  const former = synced ? undefined : await formerSyncOf(tree, folder, options.as && `/vol/${options.as}`);
  // A folder that was removed from a volume of its own goes on with that.
  const before = synced ??
    (former?.entry.path.match(/^\/vol\/[^/]+$/) && !former.entry.backup ? former.entry : undefined);
  const own = volumes.find(({ at }) => before && at.includes(before.path));
  if (synced && !own) {
    const steps = ui.hasForms
      ? 'use "Remove a folder" and then this form again'
      : `run lux9 folder rm ${shellWord(folder)} and then this command again`;
    const advice = `share that volume, or ${steps}. The history so far stays at ${synced.path}`;
    throw new Exit(
      "failed",
      visible(`${folder} is synced with ${synced.path}, a part of a volume: ${advice}`),
    );
  }
  const usual = newVolumeNameOf(folder);
  const isOfNamesake = folders.some((one) => one.path === `/vol/${usual}`);
  const name = own?.name ?? options.as ?? (isOfNamesake ? await freeVolumeName(tree, usual) : usual);
  const path = before?.path ?? `/vol/${name}`;
  // An attempt that failed has left its volume empty.
  const left = volumes.find((one) => one.name === name);
  if (!own) {
    if (!statIfThere(folder)?.isDirectory) throw new Exit("failed", `${visible(folder)} is not a folder`);
    if (
      left &&
      (!left.at.includes(`/vol/${name}`) || (await Array.fromAsync(tree.list(`/vol/${name}`))).length > 0)
    ) {
      throw new Exit(
        "failed",
        `This node already has a volume ${name}: choose another name ${howToName(ui.hasForms)}${
          ui.hasForms ? '. If it was this folder\'s, "Add a folder" goes on with it and its share' : ""
        }`,
      );
    }
    await checkName(tree, name, folder, "--sync", ui.hasForms);
  }
  if (own) await confirmReaders(ui, tree, name, options);
  const direction = options.sendOnly ? "send-only" : before?.direction ?? "both";
  const thin = await checkFolder(
    ui,
    tree,
    { folder, path, direction, thin: options.thin, allowPlainCopy: options.allowPlainCopy },
    { volume: name },
  );
  if (!left) await createVolumeFor(tree, name, folder);
  let isAdded = false;
  await syncFolder(
    ui,
    tree,
    { folder, path, direction, thin, typed },
    {
      meanwhile() {
        isAdded = true;
        // The question about history has come before the first change.
        return shareVolume(ui, tree, name, { ...options, withHistory: true });
      },
    },
  ).catch(async (thrown) => {
    if (!left && !isAdded) await unmountAndDelete(tree, name);
    throw thrown;
  });
}

/** Checks that the mesh would accept the share, before a folder is copied. */
export async function checkTerms(tree: Tree, { with: nodes }: ShareOptions): Promise<void> {
  const { members } = await meshStatusOf(tree);
  const role = members.find(({ way }) => way === "self")?.role;
  if (role !== undefined && role !== "admin" && role !== "member") {
    throw new Exit(
      "failed",
      `This node is a ${role} and cannot share: lux9 mesh role on an admin changes that`,
    );
  }
  for (const node of listOf(nodes, members) || []) findMember(members, node);
}

/** The nodes that `--with` names. False for all nodes. */
function listOf(typed: string | undefined, members: MeshStatus["members"]): string[] | false | undefined {
  if (typed !== ALL) return typed?.split(",");
  if (!members.some(({ name }) => name === ALL)) return false;
  throw new Exit(
    "usage",
    "--with all is ambiguous, as a node is called all: write --with all,all for that node, or give it another name with lux9 mesh rename",
  );
}

/** A second volume of the same name would never exchange with the first. */
export async function checkName(
  tree: Tree,
  name: string,
  folder: string,
  how = "--in-place",
  hasForms = false,
): Promise<void> {
  const other = (await meshStatusOf(tree)).volumes.find((one) => one.name === name);
  if (other === undefined) return;
  const takeUp = other.access === undefined
    ? ""
    : ` To keep this folder the same as that: ${
      hasForms ? 'use "Accept a shared folder"' : `lux9 subscribe ${name} ${how} ${shellWord(folder)}`
    }.`;
  throw new Exit(
    "failed",
    visible(
      `${other.sharer} already shares a volume ${name}.${takeUp} To share another volume, name it ${
        howToName(hasForms)
      }`,
    ),
  );
}

function howToName(hasForms: boolean | undefined): string {
  return hasForms ? 'under "More options"' : "with --as";
}

export async function shareVolume(
  ui: FrontEnd,
  tree: Tree,
  name: string,
  options: ShareOptions,
): Promise<void> {
  const { readOnly, require, sync } = options;
  const earlier = await meshStatusOf(tree);
  const nodes = listOf(options.with, earlier.members);
  const before = earlier.volumes.find(({ here }) => here?.name === name);
  await confirmReaders(ui, tree, name, options);
  const limits = [...nodes ? [`with=${nodes.join()}`] : [], ...require ? [`require=${require}`] : []];
  if (before && limits.length > 0) {
    await announceLosses(ui, tree, { kind: "mesh", words: ["share", name, ...limits] });
  }
  await orderTerms(tree, ["share", name], { with: nodes && nodes.join(), "read-only": readOnly, require });
  const { volumes, invitations } = await meshStatusOf(tree);
  const after = volumes.find(({ here }) => here?.name === name);
  const known = after?.name ?? name;
  const how = ui.hasForms
    ? `open Set up in the other node's web UI, and choose "Accept a shared folder"`
    : `lux9 subscribe ${shellWord(known)}${sync ? " --sync FOLDER" : ""}`;
  ui.print(
    `The volume ${visible(name)} is shared with ${visible(termsText(after ?? {}))}. To get it there: ${how}`,
  );
  if (before && nodes) noteDroppedNodes(ui, before, nodes);
  for (const { id, only } of earlier.invitations ?? []) {
    if (only !== known || invitations?.some((one) => one.id === id)) continue;
    ui.note(
      `The guest's invitation ${id} has ended with the earlier terms: lux9 invite --only makes a new one`,
    );
  }
  const other = volumes.find((one) => one.name === name && one.name !== known);
  if (other === undefined) return;
  ui.warn(
    `${other.sharer} shares another volume ${name}, so this one is ${known} in the mesh, and the two never exchange. ` +
      `To make them one: lux9 subscribe ${name} --merge`,
  );
}

/** As "beta, gamma (read-only)". */
export function termsText({ with: nodes, isReadOnly, require }: Partial<VolumeStatus>): string {
  const whom = nodes === undefined ? "all nodes of the mesh" : nodes.join(", ") || "no other node";
  return whom + (isReadOnly ? " (read-only)" : "") + (require ? `, while they attest as ${require}` : "");
}

async function confirmReaders(ui: FrontEnd, tree: Tree, name: string, options: ShareOptions): Promise<void> {
  if (options.withHistory) return;
  // A removed folder has left its files in the volume.
  const folders = [...await foldersOf(tree), ...(await removedFolders(tree)).map(({ entry }) => entry)];
  const including = folders.filter(({ backup }) => backup?.includeIgnored);
  if (including.length > 0 && !(await sharedVolumesOf(tree)).includes(name)) {
    const at = (await volumesOf(tree)).find((one) => one.name === name)?.at ?? [];
    const own = including.filter(({ path }) => at.some((place) => isWithin(path, place)));
    confirmIgnored(ui, own, "to accept that, pass --with-history");
  }
  await confirmNewGuests(ui, tree, name, options);
}

/** A guest shows its volume only while it has access to it. */
async function confirmNewGuests(
  ui: FrontEnd,
  tree: Tree,
  name: string,
  options: ShareOptions,
): Promise<void> {
  if (options.with === undefined) return;
  const named = options.with.split(",");
  const { members } = await meshStatusOf(tree);
  if (!members.some((one) => one.role === "guest" && one.only === undefined && named.includes(one.name))) {
    return;
  }
  await confirmHistory(ui, tree, name);
}

function noteDroppedNodes(ui: FrontEnd, before: VolumeStatus, nodes: readonly string[]): void {
  const dropped = (before.with ?? before.holders).filter((node) =>
    node !== before.sharer && !nodes.includes(node)
  );
  if (dropped.length === 0) return;
  ui.note(
    `It is no longer shared with ${visible(dropped.join(", "))}${
      ui.hasForms ? "" : ": --with replaces the list"
    }`,
  );
}
