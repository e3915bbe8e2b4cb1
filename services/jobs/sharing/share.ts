import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { Exit, statIfThere } from "../../../os/mod.ts";
import { foldersOf, removeNewVolume } from "../folders/folder_files.ts";
import { syncFolder } from "../folders/sync_folder.ts";
import { meshStatusOf, orderMesh } from "../mesh/order_mesh.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { MeshStatus } from "../../mesh/mod.ts";
import { announceLosses } from "../announce_losses.ts";
import { volumeNameOf } from "../folders/default_place.ts";
import { findMember } from "../../../lib/text/mesh_names.ts";
import { checkFolder } from "../folders/folder_space.ts";
import type { FrontEnd } from "../front_end.ts";
import { createVolumeFor } from "../folders/privacy.ts";

export interface ShareOptions {
  /** Names of nodes, separated by commas. */
  with?: string;
  readOnly?: boolean;
  require?: string;
  as?: string;
  sync?: boolean;
  sendOnly?: boolean;
  thin?: boolean;
}

/** After an interruption, the same command goes on where it was. */
export async function shareSynced(
  ui: FrontEnd,
  tree: Tree,
  folder: string,
  options: ShareOptions,
): Promise<void> {
  await checkTerms(tree, options);
  const synced = (await foldersOf(tree)).find((one) => one.folder === folder);
  const volumes = await volumesOf(tree);
  const own = volumes.find(({ at }) => synced && at.includes(synced.path));
  if (synced && !own) {
    const advice = `share that volume, or run lux9 folder rm ${
      shellWord(folder)
    } and then this command again. The history so far stays at ${synced.path}`;
    throw new Exit(
      "failed",
      visible(`${folder} is synced with ${synced.path}, a part of a volume: ${advice}`),
    );
  }
  const name = own?.name ?? options.as ?? volumeNameOf(folder);
  const path = synced?.path ?? `/vol/${name}`;
  // An attempt that failed has left its volume empty.
  const left = volumes.find((one) => one.name === name);
  if (!own) {
    if (!statIfThere(folder)?.isDirectory) throw new Exit("failed", `${visible(folder)} is not a folder`);
    if (
      left &&
      (!left.at.includes(`/vol/${name}`) || (await Array.fromAsync(tree.list(`/vol/${name}`))).length > 0)
    ) {
      throw new Exit("failed", `This node already has a volume ${name}: choose another name with --as`);
    }
    await checkName(tree, name, folder, "--sync");
  }
  const direction = options.sendOnly ? "send-only" : synced?.direction ?? "both";
  const thin = await checkFolder(ui, tree, { folder, path, direction, thin: options.thin }, { volume: name });
  if (!left) await createVolumeFor(tree, name, folder);
  let isAdded = false;
  await syncFolder(ui, tree, { folder, path, direction, thin }, {
    meanwhile() {
      isAdded = true;
      return shareVolume(ui, tree, name, options);
    },
  }).catch(async (thrown) => {
    if (!left && !isAdded) await removeNewVolume(tree, name);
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
  for (const node of nodes?.split(",") ?? []) findMember(members, node);
}

/** A second volume of the same name would never exchange with the first. */
export async function checkName(tree: Tree, name: string, folder: string, how = "--in-place"): Promise<void> {
  const other = (await meshStatusOf(tree)).volumes.find((one) => one.name === name);
  if (other === undefined) return;
  const takeUp = other.access === undefined
    ? ""
    : ` To keep this folder the same as that: lux9 subscribe ${name} ${how} ${shellWord(folder)}.`;
  throw new Exit(
    "failed",
    visible(
      `${other.sharer} already shares a volume ${name}.${takeUp} To share another volume, name it with --as`,
    ),
  );
}

export async function shareVolume(
  ui: FrontEnd,
  tree: Tree,
  name: string,
  { with: nodes, readOnly, require, sync }: ShareOptions,
): Promise<void> {
  const terms = [...nodes === undefined ? [] : [`with=${nodes}`], ...readOnly ? ["read-only"] : []];
  const words = ["share", name, ...terms, ...require ? [`require=${require}`] : []];
  const before = (await meshStatusOf(tree)).volumes.find(({ here }) => here?.name === name);
  if (before && (nodes !== undefined || require)) await announceLosses(ui, tree, { kind: "mesh", words });
  await orderMesh(tree, words);
  const whom = (nodes === undefined ? "all nodes of the mesh" : nodes.split(",").join(", ")) +
    (require ? `, while they attest as ${require}` : "");
  const { volumes } = await meshStatusOf(tree);
  const known = volumes.find(({ here }) => here?.name === name)?.name ?? name;
  const how = ui.hasForms
    ? `open Set up in the other node's web UI, and choose "Accept a shared folder"`
    : `lux9 subscribe ${shellWord(known)}${sync ? " --sync FOLDER" : ""}`;
  ui.print(`The volume ${visible(name)} is shared with ${visible(whom)}. To get it there: ${how}`);
  if (before) noteDroppedTerms(ui, before, { with: nodes, readOnly, require });
  const other = volumes.find((one) => one.name === name && one.name !== known);
  if (other === undefined) return;
  ui.warn(
    `${other.sharer} shares another volume ${name}, so this one is ${known} in the mesh, and the two never exchange. ` +
      `To make them one: lux9 subscribe ${name} --merge`,
  );
}

function noteDroppedTerms(ui: FrontEnd, before: MeshStatus["volumes"][number], options: ShareOptions): void {
  const nodes = options.with?.split(",");
  const dropped = (before.with ?? before.holders).filter((node) =>
    node !== before.sharer && nodes && !nodes.includes(node)
  );
  const note = (text: string, flagHint: string) => ui.note(ui.hasForms ? text : `${text}: ${flagHint}`);
  if (dropped.length > 0) {
    note(`It is no longer shared with ${visible(dropped.join(", "))}`, "--with replaces the list");
  }
  if (before.with && !nodes) note("It is no longer limited to some nodes", "--with keeps that");
  if (before.isReadOnly && !options.readOnly) note("It is no longer read-only", "--read-only keeps that");
  if (before.require && !options.require) {
    note("It no longer requires attestation", `--require ${before.require} keeps that`);
  }
}
