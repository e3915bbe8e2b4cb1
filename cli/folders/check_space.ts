import type { Tree } from "../../9p/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { type PlannedCopy, shortageFor } from "../../services/space/copy_space.ts";
import { shortageText } from "../../services/space/shortage.ts";
import { checkThin, THIN_PRICE } from "./thin.ts";
import { note, visible } from "../output.ts";
import { saysYes } from "../terminal/confirmed.ts";
import { progress } from "../terminal/mod.ts";
import { reportShortage, tellReading, thisCommandWith } from "../space/report_shortage.ts";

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
 * Exits unless a copy may fit, and warns if that is in doubt. Where only a thin folder would fit, a terminal offers one.
 * Returns the plan's `thin`, or true if the user accepts.
 */
export async function checkSpace(
  tree: Tree,
  plan: PlannedCopy,
  options: SpaceOptions = {},
): Promise<boolean | undefined> {
  const { path, thinCommand, ways = [], isQuiet } = options;
  const shortage = await shortageFor(tree, plan, { onProgress: tellReading });
  if (shortage === undefined) return plan.thin;
  // Whatever the node's reason against a thin folder is, none is offered then.
  if (
    plan.thin || path === undefined ||
    !await checkThin(tree, plan.folder!, path).then(() => true, () => false)
  ) {
    reportShortage(shortage, ways);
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
      `Once that much is free: ${thinCommand ?? thisCommandWith("--thin")}`;
    reportShortage(shortage, isLess ? [less, ...ways] : ways);
    return plan.thin;
  }
  const offer = `A thin folder would fit, as it keeps no second copy. ${THIN_PRICE}`;
  const mayAsk = plan.thin === undefined && thinCommand === undefined && !isQuiet;
  if (mayAsk && Deno.stdin.isTerminal() && Deno.stdout.isTerminal()) {
    note(`${visible(shortageText(shortage))}.\n${offer}.`);
    const isAccepted = saysYes("Make the folder thin?");
    progress.begin("syncing");
    if (isAccepted) return true;
    reportShortage(shortage, ways);
  } else reportShortage(shortage, [offer, `To use one: ${thinCommand ?? thisCommandWith("--thin")}`]);
  return plan.thin;
}
