import type { Tree } from "../../../9p/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { type PlannedCopy, shortageFor } from "../../space/copy_space.ts";
import { shortageText } from "../../space/shortage.ts";
import { checkThin, THIN_PRICE } from "./thin.ts";
import { visible } from "../../../lib/text/escape.ts";
import { reportShortage, tellReading } from "../report_shortage.ts";
import type { FrontEnd } from "../front_end.ts";

export interface SpaceOptions {
  /** The folder's path in the tree, if it could be thin. */
  readonly path?: string;
  /** The command for a thin folder, if this one has no `--thin`. */
  readonly thinCommand?: string;
  /** Sentences with other commands that would fit. */
  readonly ways?: readonly string[];
  readonly isQuiet?: boolean;
}

/**
 * Exits unless a copy may fit, and warns if that is in doubt. Where only a thin folder would fit, the user is offered one.
 * Returns the plan's `thin`, or true if the user accepts.
 */
export async function checkSpace(
  ui: FrontEnd,
  tree: Tree,
  plan: PlannedCopy,
  options: SpaceOptions = {},
): Promise<boolean | undefined> {
  const { path, thinCommand, ways = [], isQuiet } = options;
  const shortage = await shortageFor(tree, plan, { onProgress: (bytes) => tellReading(ui, bytes) });
  if (shortage === undefined) return plan.thin;
  // Whatever the node's reason against a thin folder is, none is offered then.
  if (
    plan.thin || path === undefined ||
    !await checkThin(tree, plan.folder!, path).then(() => true, () => false)
  ) {
    reportShortage(ui, shortage, ways);
    return plan.thin;
  }
  const direction = plan.direction === "once" ? "both" : plan.direction;
  const ifThin = await shortageFor(tree, { ...plan, direction, thin: true }, { readsFiles: false });
  if (ifThin) {
    const isLess = ifThin.disk.device === shortage.disk.device && ifThin.bytes < shortage.bytes;
    const less =
      `A thin folder keeps no second copy of large files, and needs only up to ${
        bytesText(ifThin.bytes)
      } there. ` +
      `Once that much is free: ${thinCommand ?? howToMakeThin(ui)}`;
    reportShortage(ui, shortage, isLess ? [less, ...ways] : ways);
    return plan.thin;
  }
  const offer = `A thin folder would fit, as it keeps no second copy. ${THIN_PRICE}`;
  const mayAsk = plan.thin === undefined && thinCommand === undefined && !isQuiet;
  if (mayAsk && ui.canAsk) {
    ui.note(`${visible(shortageText(shortage))}.\n${offer}.`);
    const isAccepted = ui.saysYes("Make the folder thin?");
    ui.progress.begin("syncing");
    if (isAccepted) return true;
    reportShortage(ui, shortage, ways);
  } else reportShortage(ui, shortage, [offer, `To use one: ${thinCommand ?? howToMakeThin(ui)}`]);
  return plan.thin;
}

function howToMakeThin(ui: FrontEnd): string {
  return ui.hasForms ? 'choose "Thin folder" under "More options"' : ui.commandWith("--thin");
}
