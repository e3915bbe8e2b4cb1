import { visible } from "../../../lib/text/escape.ts";
import { Exit } from "../../../os/mod.ts";
import type { FolderEntry } from "../../folders/settings.ts";
import type { FrontEnd } from "../front_end.ts";

/**
 * Call before other machines get the volume of these folders. A backup folder may have files that a synced folder in it keeps
 * from those machines. Returns if there are none, or if the user agrees. A script gets the `remedy`.
 */
export function confirmIgnored(ui: FrontEnd, folders: readonly FolderEntry[], remedy: string): void {
  const inner = folders.flatMap(({ folder, backup }) =>
    backup?.includeIgnored?.map((dir) => `${folder}/${dir}`) ?? []
  );
  if (inner.length === 0) return;
  const facts = visible(
    `The backup includes the files that .lux9ignore keeps from being synced in ${
      [...new Set(inner)].join(", ")
    }`,
  );
  if (!ui.canAsk) {
    throw new Exit("usage", `Nothing was changed. ${facts}, and other machines would get them: ${remedy}`);
  }
  if (!ui.saysYes(`${facts}.\nLet the other machines get these files?`)) {
    throw new Exit("failed", "Nothing was changed");
  }
}
