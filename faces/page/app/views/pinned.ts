import { isOffline } from "../base/api.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { link, nameOf } from "../base/paths.ts";
import { saveBlob } from "../base/save_blob.ts";
import type { View } from "../base/view.ts";
import { plural, sizeText, timeText, visible } from "../base/words.ts";
import { pinnedOf } from "../offline/pinned.ts";
import type { Edit, Notice, Pin } from "../offline/store.ts";
import { canPin } from "../offline/users.ts";
import { button, empty, heading, iconButton, note } from "../parts/controls.ts";
import { dialog } from "../parts/dialog.ts";
import { evictionWarning } from "../base/eviction.ts";

const ROWS_MAX = 200;

export const view: View = async ({ user, signal }) => {
  const top = heading("Offline", "Folders on this device, which you can edit without the node");
  if (!canPin) {
    return [
      top,
      div("card", empty("pinned", "Offline folders need HTTPS", "Browsers allow it on localhost too.")),
    ];
  }
  const pinned = pinnedOf(user);
  const body = div("stack");
  const warning = await evictionWarning();

  async function show(): Promise<void> {
    const { store } = pinned;
    const [pins, edits, notices] = await Promise.all([store.pins(), store.edits(), store.notices()]);
    fill(
      body,
      section("Edits that wait for the node", edits, editRow),
      edits.length > 0 && warning && note(warning),
      edits.some(({ trouble }) => trouble) && !isOffline() &&
        div("row", button("Try again", () => pinned.sync())),
      section("Edits that met other changes", notices, noticeRow),
      notices.length > 1 &&
        div(
          "row",
          button("Dismiss all", () => pinned.drop("notices", IDBKeyRange.upperBound(notices.at(-1)!.key))),
        ),
      section("Folders", pins, pinRow) ||
        div("card", empty("pinned", "No offline folders", "Open a folder and press Keep offline.")),
    );
  }

  function pinRow(pin: Pin): Child {
    const unpin = button("Remove copy", () => pinned.unpin(pin.path));
    return [
      lines(pin.path, span("muted", pinText(pin)), pin.trouble && span("trouble", pin.trouble)),
      Object.assign(unpin, { ariaLabel: `Remove copy of ${visible(pin.path)}` }),
    ];
  }

  function noticeRow({ key, path, text }: Notice): Child {
    return [
      lines(path, span("muted", visible(text))),
      iconButton("close", `Dismiss the notice about ${visible(path)}`, () => pinned.drop("notices", key!)),
    ];
  }

  function editRow(edit: Edit): Child {
    const name = visible(nameOf(edit.path));
    const discard = () =>
      dialog(`Discard this edit of ${name}?`, h("p", {}, "It exists only in this browser."), {
        Discard: () => pinned.drop("edits", edit.key!),
      });
    return [
      lines(edit.path, span("muted", editText(edit)), edit.trouble && span("trouble", edit.trouble)),
      edit.kind === "write" &&
      iconButton("download", `Download ${name}`, () => saveBlob(edit.blob, nameOf(edit.path))),
      edit.trouble && iconButton("remove", `Discard the edit of ${name}`, discard),
    ];
  }

  pinned.addEventListener("change", show, { signal });
  await show();
  return [top, body];
};

function section<Item>(title: string, items: readonly Item[], row: (item: Item) => Child): Child {
  return items.length > 0 && h(
    "section",
    { class: "card", "aria-label": title },
    h("h2", { class: "toolbar" }, title),
    h("ul", { class: "list" }, items.slice(0, ROWS_MAX).map((item) => h("li", {}, row(item)))),
    note(items.length > ROWS_MAX && `And ${(items.length - ROWS_MAX).toLocaleString()} more.`),
  );
}

function lines(path: string, ...more: Child[]): HTMLElement {
  return div("grow lines", h("a", { href: link("files", path) }, visible(path)), more);
}

function pinText({ copiedAt, files = 0, bytes = 0, missing, trouble, translators }: Pin): Child {
  if (!copiedAt) return trouble ? "Not on this device" : "Not copied yet";
  return [
    `${plural(files, "file")}, ${sizeText(bytes)}, as of ${timeText(copiedAt)}`,
    !!missing && `. Left out, as too large, computed or unreadable: ${plural(missing, "file")}`,
    !translators && ". The translators are not on this device yet",
  ];
}

function editText(edit: Edit): string {
  if (edit.kind === "write") return `${edit.base ? "Changed" : "New file"}, ${sizeText(edit.blob.size)}`;
  if (edit.kind === "move") return `Moved to ${visible(edit.to)}`;
  return edit.kind === "mkdir" ? "New folder" : "Deleted";
}
