import { apiUrl, get, post, request } from "../base/api.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { link, nameOf } from "../base/paths.ts";
import { timeText, visible } from "../base/words.ts";
import { button, copyable, field, note, toast } from "../parts/controls.ts";
import { dialog } from "../parts/dialog.ts";

interface Link {
  readonly id: string;
  readonly path: string;
  readonly user?: string;
  readonly expires: string;
  readonly isMissing?: boolean;
  readonly hidden?: boolean;
  readonly automerge?: "read" | "write";
}

const LIFETIMES_HOURS = { "An hour": 1, "A day": 24, "A week": 7 * 24, "30 days": 30 * 24 };

/** Makes a link that shows a file or folder to anybody who has it. */
export async function share(path: string, isFolder = false): Promise<void> {
  const hours = h(
    "select",
    {},
    Object.entries(LIFETIMES_HOURS).map(([text, value]) =>
      h("option", { value, selected: text === "A week" }, text)
    ),
  );
  const hidden = h("input", { type: "checkbox" });
  let made: Link & { url: string; publicUrl?: string } | undefined;
  await dialog(`Share ${visible(nameOf(path))}`, [
    h("p", {}, "Anybody who has the link and can reach this node can read it, without signing in."),
    field("Valid for", hours),
    isFolder && h("label", { class: "row" }, hidden, "Include hidden files, such as .env and .git"),
    await linkList(path, undefined),
  ], {
    "Create link": async () =>
      made = await post("links", {
        path,
        hidden: hidden.checked,
        expires: new Date(Date.now() + Number(hours.value) * 3_600_000),
      }),
  });
  if (!made) return;
  const isLocal = /^(localhost|127\.|\[::1\])/.test(location.hostname);
  await dialog("Your link", [
    copyable(isLocal && made.publicUrl || location.origin + made.url),
    h("p", { class: "muted" }, `It is shown only now, and ends on ${timeText(made.expires)}.`),
    isLocal && !made.publicUrl &&
    note("This address works on this machine only. Others need a listener with TLS on the network."),
  ]);
}

/** The links to a path, or all links, each with a button that revokes it. */
export async function linkList(path: string | undefined, whenEmpty: Child): Promise<HTMLElement> {
  const element = div("");
  async function load(): Promise<void> {
    const all = (await get<{ links: Link[] }>("links")).links;
    const links = all.filter((one) => path === undefined || one.path === path);
    fill(element, links.length > 0 ? div("card", h("ul", { class: "list" }, links.map(row))) : whenEmpty);
  }
  function row({ id, path: target, user, expires, isMissing, automerge, hidden }: Link): HTMLElement {
    async function revoke(): Promise<void> {
      await request(apiUrl(`links/${encodeURIComponent(id)}`), { method: "DELETE" });
      toast("The link no longer works");
      await load();
    }
    return h(
      "li",
      {},
      div(
        "grow lines",
        path === undefined && h("a", { href: link("files", target) }, visible(target)),
        span("muted", `Link ${id}`, user && ` by ${visible(user)}`, `, until ${timeText(expires)}`),
        automerge &&
          span(
            "muted",
            `Automerge applications can ${automerge === "write" ? "read and change" : "read"} it`,
          ),
        hidden && span("muted", "It includes hidden files"),
        isMissing &&
          span("trouble", "Broken: this was renamed, moved or deleted. Put it back, or share it again."),
      ),
      Object.assign(button("Revoke", revoke), { ariaLabel: `Revoke link ${id}` }),
    );
  }
  await load();
  return element;
}
