import { get, post } from "../base/api.ts";
import { onChange } from "../base/changes.ts";
import { withMarkers } from "../base/diff.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { join, link, nameOf, parentOf } from "../base/paths.ts";
import type { View } from "../base/view.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { comparison, readVersion } from "../parts/comparison.ts";
import { button, empty, failure, heading, note, toast } from "../parts/controls.ts";
import { askName } from "../parts/dialog.ts";
import { editor } from "../parts/editor.ts";
import { icon } from "../parts/icon.ts";

interface Conflict {
  readonly path: string;
  readonly of: string;
  readonly time: string;
  readonly size: number;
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
        "When two copies change the same lines, both versions wait here for your choice.",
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
  return [heading("Conflicts", "Changed on two copies at once"), body];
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

async function sideBySide({ path, of, time }: Conflict, signal: AbortSignal): Promise<Child> {
  const top = heading(nameOf(of), [
    h("a", { href: link("conflicts") }, "Conflicts"),
    ` in ${visible(parentOf(of))}`,
  ]);
  async function resolve(choice: object): Promise<void> {
    await post("conflicts/resolve", { path, ...choice });
    toast(`Resolved ${visible(nameOf(of))}`);
    location.hash = link("conflicts");
  }
  const keepBoth = button(
    "Keep both",
    () =>
      askName(
        "Name the other version",
        "Keep both",
        nameOf(of).replace(/(?<=.)(\.[^.]*)?$/, " (other)$1"),
        (name) => resolve({ keep: "both", to: join(parentOf(of), name) }),
      ),
  );
  let versions;
  try {
    versions = await Promise.all([readVersion(of, signal), readVersion(path, signal)]);
  } catch (thrown) {
    // One of the two may be a folder.
    return [top, failure(thrown), div("row", keepBoth)];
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
    div("card", await comparison(versions, ["Current", `Other, ${timeText(time)}`], of, signal)),
    below,
    h("p", { class: "muted hint" }, "The version that you drop stays in the history."),
  ];
}
