import { basename } from "node:path";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { MeshStatus } from "../../mesh/mod.ts";
import type { FrontEnd } from "../front_end.ts";

/** Decides whether `folder add FOLDER` in a mesh shares the folder. Outside a mesh that command is private, so only a yes does. */
export function wantsSharing(ui: FrontEnd, { volumes }: MeshStatus, folder: string): boolean {
  const name = basename(folder);
  const isInMesh = volumes.some((volume) => volume.name === name);
  if (ui.canAsk) {
    const readers = isInMesh
      ? `the nodes that may read the mesh's volume ${name}`
      : "all members of the mesh";
    return ui.saysYes(visible(`Share ${folder} with ${readers}? Otherwise it stays on this machine.`));
  }
  const instead = isInMesh
    ? `To sync it with the mesh's volume ${name} instead: lux9 folder rm ${
      shellWord(folder)
    } && lux9 subscribe ${shellWord(name)} --sync`
    : "To share a folder instead, add it with lux9 share --sync";
  ui.note(visible(`${folder} stays on this machine. ${instead}${isInMesh ? ` ${shellWord(folder)}` : ""}`));
  return false;
}
