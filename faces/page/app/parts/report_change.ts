/** Says how a change of files ended. The user's job is done only when the node has the change, and a synced folder's disk too. */
import { connection, isOffline, post } from "../base/api.ts";
import { type Child, div, span } from "../base/dom.ts";
import { evictionWarning } from "../base/eviction.ts";
import { link } from "../base/paths.ts";
import { placeOf } from "../base/places.ts";
import { visible } from "../base/words.ts";
import { failureToast, lastingToast, linkButton, toast, toasts } from "./controls.ts";

/** An answer of the route `history/settle`. */
interface Settled {
  readonly problem?: string;
  readonly stop?: {
    readonly cause: keyof typeof CAUSES;
    readonly folder?: string;
    readonly held?: number;
  };
}

export interface ChangeOptions {
  /** Follows the message, as in ", skipped 2". */
  readonly details?: string;
  /** Leads to the result. The message then stays until the next one. */
  readonly result?: HTMLElement;
  /** The message is left out if all is well, because the view shows the change. */
  readonly isQuiet?: boolean;
  /** A folder may hold back a deletion, and a large one may be the cause of that. */
  readonly deletion?: "small" | "large";
  /** Makes the message's button. `volumeOnly` says that the disk never got the change. */
  undo?(volumeOnly: boolean): HTMLElement;
}

const UNDOS_MAX = 3;
const CAUSES = {
  paused: "is paused",
  "send-only": "only sends, and takes no changes from here",
  stopped: "is not syncing",
  held: "holds back a large deletion",
};

/** `done` is as in "Saved" and "Deleted 3 items". */
export async function reportChange(
  done: string,
  paths: readonly string[],
  { details = "", result, isQuiet, deletion, undo }: ChangeOptions = {},
): Promise<void> {
  if (isOffline() && paths.length > 0) {
    return await reportWaiting(`${done} on this device, until the node is back${details}`);
  }
  const { problem, stop } = await settle(paths, deletion);
  if (!stop && !problem) {
    if (undo) undoToast(div("row spread", done + details, undo(false)));
    else if (result) lastingToast(`${done}${details}. `, result);
    else if (!isQuiet) toast(done + details);
    return;
  }
  const cause = stop ? `${stop.folder ?? "the synced folder"} ${CAUSES[stop.cause]}` : problem;
  const rest = stop?.held ? `${stop.held.toLocaleString()} of the files are still` : "not";
  failureToast(div(
    "row spread",
    span("", visible(`${done} here, but ${rest} on the disk: ${cause}${details}. `)),
    stop?.folder !== undefined && stop.cause !== "send-only" && overviewButton(stop.cause === "held"),
    result,
    undo?.(stop?.cause === "paused" || stop?.cause === "send-only"),
  ));
}

/** For a change that only this browser has. The message ends when the node is back, and gets the change. */
export async function reportWaiting(text: string): Promise<void> {
  const warning = await evictionWarning();
  const shown = lastingToast(text, warning && `. ${warning}`);
  if (isOffline()) connection.addEventListener("online", () => shown.remove(), { once: true });
  else shown.remove();
}

/** Asks about one path in each of the user's folders. A wait scans the folder, which is too slow for every change. */
async function settle(paths: readonly string[], deletion: ChangeOptions["deletion"]): Promise<Settled> {
  for (const [path] of Map.groupBy(paths, (path) => placeOf(path)).values()) {
    // The node refuses the question outside its volumes, where no folder is synced.
    const ask = (wait: boolean) => post<Settled>("history/settle", { path, wait }).catch((): Settled => ({}));
    let settled = await ask(false);
    const isHeld = settled.stop?.cause === "held";
    if (isHeld && !deletion) continue;
    if (isHeld || !settled.stop && deletion === "large" && placeOf(path)?.kind === "synced") {
      settled = await ask(true);
    }
    if (settled.stop ?? settled.problem) return settled;
  }
  return {};
}

/** Has the Undo of a deletion, so later messages leave it, except that only the last few of its kind stay. */
function undoToast(...content: Child[]): void {
  lastingToast(content).classList.add("undoable");
  for (const old of [...toasts.querySelectorAll(".undoable")].slice(0, -UNDOS_MAX)) old.remove();
}

function overviewButton(isHeld: boolean): Child {
  const element = linkButton("alert", isHeld ? "Decide in Overview" : "Open Overview", link("overview"));
  // Overview shows the present state, and this message would outlast it.
  element.onclick = () => element.closest(".toast")?.remove();
  return element;
}
