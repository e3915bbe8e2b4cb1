import { type Child, div, h, span } from "../base/dom.ts";
import { link, nameOf } from "../base/paths.ts";
import { visible } from "../base/words.ts";
import { icon, type IconName } from "./icon.ts";
import { listedPlaces, onlyFolder, placeOf } from "../base/places.ts";

const TOAST_MS = 5000;
export const toasts = h("aside", { class: "toasts", "aria-label": "Messages", "aria-live": "polite" });

export const messageOf = (thrown: unknown): string =>
  thrown instanceof Error ? thrown.message : String(thrown);

export function toast(...content: Child[]): void {
  const shown = lastingToast(content);
  setTimeout(() => shown.remove(), TOAST_MS);
}

/** Stays until the user dismisses it. No later message replaces it, unless that has the same text. */
export function failureToast(...content: Child[]): HTMLElement {
  const shown = lastingToast(content);
  for (const old of toasts.querySelectorAll(".failed")) {
    if (old.textContent === shown.textContent) old.remove();
  }
  shown.classList.add("failed");
  return shown;
}

/** Stays until the next message. */
export function lastingToast(...content: Child[]): HTMLElement {
  toasts.querySelector(".message:not(.failed, .undoable)")?.remove();
  const shown = div(
    "toast message",
    span("grow", content),
    iconButton("close", "Dismiss", () => shown.remove()),
  );
  return toasts.appendChild(shown);
}

/** Ignores clicks while `act` runs. It is not disabled for that, which would take the focus away. */
export function button(content: Child, act: () => unknown, classes?: string): HTMLButtonElement {
  const element = h("button", { type: "button", class: classes, onclick }, content);
  async function onclick(): Promise<void> {
    if (element.ariaBusy) return;
    element.ariaBusy = "true";
    try {
      await act();
    } finally {
      element.ariaBusy = null;
    }
  }
  return element;
}

export function iconButton(name: IconName, label: string, act: () => unknown): HTMLButtonElement {
  return Object.assign(button(icon(name), act, "quiet"), { ariaLabel: label, title: label });
}

export function linkButton(name: IconName, label: string, href: string, download?: string): HTMLElement {
  return h("a", { class: "button", href, download }, icon(name), label);
}

export function field(label: string, control: HTMLElement): HTMLElement {
  return h("label", { class: "field" }, span("", label), control);
}

export function heading(title: string, above: Child, ...actions: Child[]): HTMLElement {
  return div(
    "heading",
    div("grow", div("muted", above), h("h1", { tabindex: -1 }, visible(title))),
    div("row", actions),
  );
}

/** The name of a file, below links to the folders above it. */
export function pathHeading(view: string, path: string, ...actions: Child[]): HTMLElement {
  const names = path.split("/").slice(0, -1);
  const crumbs = names.map((name, i) =>
    h(
      "a",
      { href: link(i === 0 ? "files" : view, names.slice(0, i + 1).join("/") || "/") },
      visible(name) || "All files",
    )
  );
  // Inside one of the user's folders, the trail starts at the list of those.
  const top = onlyFolder() === undefined && placeOf(path, listedPlaces());
  if (top) crumbs.splice(0, top.path.split("/").length - 1, h("a", { href: `#/${view}` }, "Your folders"));
  return heading(
    nameOf(path) || "All files",
    path === "/" ? "All that this node serves" : h("nav", { class: "crumbs", "aria-label": "Path" }, crumbs),
    actions,
  );
}

/** Actions that stand in a row on a wide screen, and behind one button on a phone. */
export function menu(signal: AbortSignal, ...actions: Child[]): HTMLElement {
  const opener = iconButton("more", "More actions", () => show(opener.ariaExpanded === "false"));
  const show = (isOpen: boolean): string => opener.ariaExpanded = String(isOpen);
  function close(): void {
    if (opener.nextElementSibling!.contains(document.activeElement)) opener.focus();
    show(false);
  }
  show(false);
  addEventListener("click", ({ target }) => opener.contains(target as Node) || close(), {
    signal,
    capture: true,
  });
  addEventListener("keydown", ({ key }) => key === "Escape" && close(), { signal });
  return div("menu", opener, div("row", actions));
}

export function empty(name: IconName, title: string, ...more: Child[]): HTMLElement {
  return div("empty", icon(name), h("strong", {}, title), more.map((one) => h("p", {}, one)));
}

/** A remark beside the content, or nothing if there is no text. */
export function note(text: Child): Child {
  return text && h("p", { class: "note" }, text);
}

export function failure(thrown: unknown): HTMLElement {
  return h("p", { class: "failure", role: "alert" }, messageOf(thrown));
}

/** An area that the keyboard can scroll. */
export function scroller(label: string, ...content: Child[]): HTMLElement {
  return h("div", { class: "scroller", tabindex: 0, role: "group", "aria-label": label }, content);
}

export function copyable(text: string): HTMLElement {
  const code = h("code", { class: "grow" }, text);
  async function copy(): Promise<void> {
    // Over plain HTTP a page has no `clipboard`.
    if (navigator.clipboard) await navigator.clipboard.writeText(text);
    else {
      getSelection()!.selectAllChildren(code);
      if (!document.execCommand("copy")) {
        throw new Error("The browser did not copy it: copy the selected text");
      }
    }
    toast("Copied");
  }
  return div("copyable", code, button("Copy", copy));
}
