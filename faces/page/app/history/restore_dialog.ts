import { find, post } from "../base/api.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { join, nameOf, parentOf } from "../base/paths.ts";
import { latest } from "../base/view.ts";
import { plural, visible } from "../base/words.ts";
import { chooseFolder } from "../folder/choose_folder.ts";
import { freePath } from "../folder/clashes.ts";
import { button, failure, scroller } from "../parts/controls.ts";
import { dialog } from "../parts/dialog.ts";
import type { Report, Request } from "../base/restore_batches.ts";
import { restore } from "../parts/restore.ts";

export interface RestoreChoice extends Pick<Request, "items"> {
  /** As in "Restore plan.md?" and "As it was on 3 May". */
  readonly what: string;
  readonly state: string;
  /** The user has chosen one version of one file, and so asks to replace the present one. */
  readonly isVersion?: boolean;
}

const MODES = [
  ["missing", "Keep newer files", "Only missing files come back."],
  ["replace", "Also undo later edits", "Files that were added since then stay."],
  ["exact", "Exactly as it was", "Files that were added since then are deleted."],
] as const;
const ACTIONS = {
  create: { verb: "Brings back", tag: "back", classes: "tag added" },
  replace: { verb: "Replaces", tag: "replaced", classes: "tag" },
  remove: { verb: "Deletes", tag: "deleted", classes: "tag removed" },
};

/** Shows what a restore would change, and makes it if the user agrees. */
export async function askRestore(choice: RestoreChoice): Promise<void> {
  const { what, state, isVersion } = choice;
  const items = choice.items.map(({ path, source }) => ({ path, source }));
  const effects = h("div", { class: "stack", role: "status" });
  const hasChoice = !isVersion && items.length === 1 && await find(items[0].path) !== undefined;
  const choices = hasChoice &&
    h(
      "fieldset",
      { class: "restore-modes", "aria-label": "Newer files" },
      MODES.map(([mode, title, text], i) =>
        h(
          "label",
          {},
          h("input", {
            type: "radio",
            name: "mode",
            checked: i === 0,
            onchange: () => showPreview(mode),
          }),
          div("", title, div("muted", text)),
        )
      ),
    );
  const elsewhere = items.length === 1 && div(
    "",
    button("Put a copy elsewhere…", () => {
      effects.closest("dialog")!.close();
      return askCopy(choice);
    }),
  );
  const isAgreed = dialog(`Restore ${what}?`, [
    h("p", { class: "muted" }, visible(state)),
    choices,
    effects,
    elsewhere,
  ], { Restore() {} });
  const confirm = effects.closest("dialog")!.querySelector<HTMLButtonElement>(".primary")!;
  const next = latest();
  let previewed: Request | undefined;

  async function showPreview(mode: Request["mode"]): Promise<void> {
    const signal = next();
    confirm.disabled = true;
    fill(effects, "Comparing…");
    try {
      const report = await post<Report>("history/restore", { items, mode, dryRun: true });
      if (signal.aborted) return;
      previewed = { items, mode, digest: report.digest };
      confirm.disabled = report.changes.length === 0;
      fill(effects, effectsOf(report, parentOf(items[0].path)));
    } catch (thrown) {
      if (!signal.aborted) fill(effects, failure(thrown));
    }
  }

  showPreview(isVersion ? "replace" : "missing");
  if (await isAgreed) await restore(previewed!, what);
}

async function askCopy({ what, state, items: [{ path, source }] }: RestoreChoice): Promise<void> {
  let start = parentOf(path);
  while (!await find(start)) start = parentOf(start);
  const folder = await chooseFolder(`Put a copy of ${what}`, "Copy here", start, []);
  if (folder === undefined) return;
  const wanted = join(folder, nameOf(path));
  const isFolder = (await find(source))?.type === "directory";
  const target = await find(wanted, undefined, { follow: false }) ? await freePath(wanted, isFolder) : wanted;
  await askRestore({ what: visible(target), state, items: [{ path: target, source }] });
}

function effectsOf({ counts, changes, skipped, notes, problem }: Report, folder: string): Child {
  if (problem !== undefined) return h("p", { class: "banner" }, visible(problem));
  const sentences = (["create", "replace", "remove"] as const).filter((action) => counts[action] > 0)
    .map((action) => `${ACTIONS[action].verb} ${plural(counts[action], "item")}.`);
  const unlisted = counts.create + counts.replace + counts.remove - changes.length;
  const prefix = join(folder, "");
  const rows = changes.map(({ action, path }) =>
    div(
      "",
      span(ACTIONS[action].classes, ACTIONS[action].tag),
      " ",
      visible(path.startsWith(prefix) ? path.slice(prefix.length) : path),
    )
  );
  return [
    h(
      "p",
      {},
      h("strong", {}, sentences.join(" ") || "Nothing would change."),
      counts.kept > 0 && ` Keeps ${plural(counts.kept, "newer version")}.`,
    ),
    rows.length > 0 &&
    div(
      "card restore-changes",
      scroller("Changes", rows, unlisted > 0 && div("muted", `And ${unlisted.toLocaleString()} more.`)),
    ),
    skipped.map(({ path, reason }) => h("p", { class: "banner" }, visible(`Leaves out ${path}. ${reason}`))),
    notes.map((text) => h("p", { class: "banner" }, visible(text))),
  ];
}
