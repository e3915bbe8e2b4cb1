import { div, fill, h, span } from "../base/dom.ts";
import { join, nameOf, parentOf } from "../base/paths.ts";
import { latest } from "../base/view.ts";
import { visible } from "../base/words.ts";
import { button, failure, iconButton, note } from "../parts/controls.ts";
import { askName, dialog } from "../parts/dialog.ts";
import { icon } from "../parts/icon.ts";
import { getFresh } from "./status.ts";

interface Listing {
  readonly path: string;
  readonly names: readonly string[];
  readonly isCut: boolean;
  readonly disks: readonly string[];
  readonly moreDisks?: boolean;
}

/** Lets the user walk to a folder of the node's machine. A new folder is only named here; the job creates it. */
export async function pickFolder(start: string, mayBeNew: boolean): Promise<string | undefined> {
  const next = latest();
  const here = h("strong", { class: "grow", role: "status" });
  const places = div("row");
  const error = div("");
  const body = div("machine-folders card", note("Reading…"));
  const hidden = h("input", { type: "checkbox", onchange: (): void => show(shown) });
  let shown: Listing = { path: "/", names: [], isCut: false, disks: [] };
  let opening = Promise.resolve(true);

  function show(listing: Listing): void {
    shown = listing;
    const { path, isCut, disks } = listing;
    const names = listing.names.filter((name) => hidden.checked || !name.startsWith("."))
      .sort(new Intl.Collator(undefined, { numeric: true }).compare);
    here.textContent = visible(path);
    fill(error);
    fill(
      places,
      button("Home", () => open("~")),
      button("Computer", () => open("/")),
      disks.map((disk) => button([icon("servers"), visible(nameOf(disk))], () => open(disk))),
      listing.moreDisks && span("", "More disks are under Computer"),
    );
    fill(
      body,
      names.map((name) =>
        button([icon("files"), span("", visible(name))], () => open(join(path, name)), "quiet")
      ),
      note(
        isCut
          ? "There are more folders. Type the path of one in the form."
          : names.length === 0 && "There are no folders in here.",
      ),
    );
    body.scrollTop = 0;
  }

  /** Resolves with whether the folder could be listed. */
  function open(path: string): Promise<boolean> {
    const signal = next();
    opening = getFresh<Listing>("setup/folders", { path }, signal).then(show).then(() => true, (thrown) => {
      if (!signal.aborted) fill(error, failure(thrown));
      return false;
    });
    return opening;
  }

  const newFolder = () =>
    askName("New folder", "Add", "", async (name) => {
      await opening;
      const path = join(shown.path, name);
      if (shown.names.includes(name)) await open(path);
      else show({ ...shown, path, names: [], isCut: false });
    });

  /** The user may choose before the folder that they have pressed is listed, and does not mean its parent. */
  async function choose(): Promise<void> {
    const hasSeenError = error.hasChildNodes();
    if (!await opening && !hasSeenError) throw new Error("Choose another folder");
  }

  for (const path of [start, "~", "/"].filter((path) => /^[~/]/.test(path))) if (await open(path)) break;
  const isChosen = await dialog("Folders of the node's machine", [
    places,
    div("row machine-path", iconButton("up", "Go up", () => open(parentOf(shown.path))), here),
    error,
    body,
    div(
      "row spread",
      h("label", { class: "choice" }, hidden, "Show hidden folders"),
      mayBeNew && button([icon("add"), "New folder"], newFolder),
    ),
  ], { "Choose this folder": choose });
  return isChosen ? shown.path : undefined;
}
