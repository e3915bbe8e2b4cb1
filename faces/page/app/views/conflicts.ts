import { apiUrl, fileUrl, find, get, post } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { withMarkers } from "../base/diff.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { join, link, nameOf, parentOf } from "../base/paths.ts";
import type { View } from "../base/view.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { comparison, readVersion } from "../parts/comparison.ts";
import { button, empty, failure, heading, linkButton, note, toast } from "../parts/controls.ts";
import { askName } from "../parts/dialog.ts";
import { editor } from "../parts/editor.ts";
import { icon } from "../parts/icon.ts";

interface Conflict {
  readonly path: string;
  readonly of: string;
  readonly time: string;
  readonly size: number;
  readonly node?: string;
  readonly ofNode?: string;
}

/** Listing looks at every name of a volume. */
const REST_MS = 3000;

export const view: View = async ({ path, signal }) => {
  const body = div("card");
  async function load(): Promise<Conflict[]> {
    const { conflicts, complete } = await get<{ conflicts: Conflict[]; complete: boolean }>(
      "conflicts",
      undefined,
      signal,
    );
    fill(
      body,
      !complete && note("The search stopped early, so there may be more."),
      conflicts.length > 0 ? h("ul", { class: "list" }, conflicts.map(row)) : empty(
        "done",
        "No conflicts",
        "When two replicas change the same lines, both versions wait here for your choice.",
      ),
    );
    return conflicts;
  }
  const firstLoad = load().then((conflicts) => conflicts.find((conflict) => conflict.path === path));
  onChange("/", signal, async () => {
    // The list is not shown beside a chosen conflict.
    if (await firstLoad) return;
    await load();
    await new Promise((wake) => setTimeout(wake, REST_MS));
  });
  const chosen = await firstLoad;
  if (chosen) return await sideBySide(chosen, signal);
  return [heading("Conflicts", "Changed on two replicas at once"), body];
};

function row({ path, of, time, size }: Conflict): HTMLElement {
  return h(
    "li",
    {},
    h("a", { class: "grow", href: link("conflicts", path) }, icon("conflicts"), span("", visible(of))),
    span("muted size", sizeText(size)),
    span("muted wide", timeText(time)),
  );
}

async function sideBySide({ path, of, node, ofNode }: Conflict, signal: AbortSignal): Promise<Child> {
  const top = heading(nameOf(of), [
    h("a", { href: link("conflicts") }, "Conflicts"),
    ` in ${visible(parentOf(of))}`,
  ]);
  async function resolve(choice: object): Promise<void> {
    await post("conflicts/resolve", { path, ...choice });
    toast(`Resolved ${visible(nameOf(of))}`);
    location.hash = link("conflicts");
  }
  const otherName = nameOf(of).replace(/(?<=.)(\.[^.]*)?$/, " (other)$1");
  const sides = div(
    "card halves",
    await Promise.all([
      side({ title: "Current", path: of, name: nameOf(of), node: ofNode }, signal),
      side({ title: "Other", path, name: otherName, node }, signal),
    ]),
  );
  const keepBoth = button(
    "Keep both",
    () =>
      askName(
        "Name the other version",
        "Keep both",
        otherName,
        (name) => resolve({ keep: "both", to: join(parentOf(of), name) }),
      ),
  );
  let versions;
  try {
    versions = await Promise.all([readVersion(of, signal), readVersion(path, signal)]);
  } catch (thrown) {
    // One of the two may be a folder.
    return [top, sides, failure(thrown), div("row", keepBoth)];
  }
  const [current, other] = versions;
  const keep = (keep: string) => resolve({ keep, currentEtag: current?.etag, otherEtag: other?.etag });
  const below = div("card");
  async function dropMerged(): Promise<void> {
    // Replacing the current file gives the conflict file a new tag a moment later, so its text is compared.
    const now = await readVersion(path);
    if (!now) location.hash = link("conflicts");
    else if (now.decoded?.text === other!.decoded!.text) {
      await resolve({ keep: "current" });
    } else throw new Error("Your merge is saved. The other version changed meanwhile, so it stays");
  }
  const merge = () =>
    fill(
      below,
      editor(current!, {
        text: withMarkers(current!.decoded!.text, other!.decoded!.text, ["current", "other"]),
        onSaved: dropMerged,
        onClose: () => fill(below, choices),
      }),
    );
  const choices = div(
    "halves choices",
    button("Keep current", () => keep("current"), "primary"),
    button("Keep other", () => keep("other"), "primary"),
    keepBoth,
    current?.decoded?.encode && other?.decoded && button("Merge by hand", merge),
  );
  fill(below, choices);
  return [
    top,
    sides,
    div("card", await comparison(versions, ["Current", "Other"], of, signal)),
    below,
    h(
      "p",
      { class: "muted hint" },
      "The version that you drop is listed in ",
      h("a", { href: link("time", of) }, "the file's history"),
      ".",
    ),
  ];
}

/** The facts that tell one version from the other, and its download under a name that its program opens. */
async function side(
  { title, path, name, node }: { title: string; path: string; name: string; node?: string },
  signal: AbortSignal,
): Promise<HTMLElement> {
  const info = await find(path, signal);
  if (!info) return div("conflict-side", h("h2", {}, title), "This file was deleted.");
  const isFolder = info.type === "directory";
  const machine = node && node !== "here" ? node : await machineOf(path, signal);
  const download = linkButton(
    "download",
    "Download",
    isFolder ? apiUrl("zip", { path }) : fileUrl(path),
    name,
  );
  download.ariaLabel = `Download the ${title.toLowerCase()} version`;
  return div(
    "conflict-side",
    h("h2", {}, title),
    span("", machine ? `From ${visible(machine)}` : "From an unknown machine"),
    span("muted", timeText(info.modified, { withSeconds: true })),
    span("muted", isFolder ? "A folder" : sizeText(info.size)),
    download,
  );
}

/** The list of conflicts names machines only for the owner. A user may also lack the right to see a file's history. */
function machineOf(path: string, signal: AbortSignal): Promise<string | undefined> {
  return get<{ versions: { node?: string }[] }>("history", { path }, signal).then(
    ({ versions }) => versions[0]?.node,
    () => undefined,
  );
}
