import { fileUrl } from "../base/api.ts";
import { type Child, div, h } from "../base/dom.ts";
import { encodePath, link } from "../base/paths.ts";
import { parseInert } from "../base/trusted.ts";

const PLAIN = new Set(
  `p br hr ul li blockquote pre code em strong del sup sub table caption thead tbody tfoot tr b i s ins kbd samp var
  mark small q dl dt dd div figure figcaption summary ruby rt rp`.split(/\s+/),
);
/** These become a plain block, so that their texts do not run together. */
const BLOCKS = new Set(
  "address article aside center fieldset footer header hgroup legend main menu nav search section".split(" "),
);
const TREE = "tree:";

/**
 * Shows a translator's HTML. Any module may stand in for md2html, so the page makes new elements from a list, and takes
 * over only text and checked addresses. Relative addresses start at the file `path`.
 */
export function prose(html: string, path: string): HTMLElement {
  const anchors = new Map<string, HTMLElement>();

  function copy(node: Node): Child {
    if (node instanceof Text) return node.data;
    // The fields of a form hide its properties.
    if (!(node instanceof HTMLElement) || node instanceof HTMLFormElement) return undefined;
    if (["script", "style"].includes(node.localName)) return undefined;
    const made = element(node, [...node.childNodes].map(copy));
    if (node.id) anchors.set(`#${encodeURI(node.id)}`, made);
    return made;
  }

  function element(node: HTMLElement, children: Child): HTMLElement {
    const tag = node.localName;
    if (PLAIN.has(tag)) return h(tag as "p", {}, children);
    if (BLOCKS.has(tag)) return h("div", {}, children);
    // The view has the h1.
    if (/^h[1-6]$/.test(tag)) return h(`h${Math.min(6, Number(tag[1]) + 1)}` as "h2", {}, children);
    if (node instanceof HTMLOListElement) return h("ol", { start: node.start }, children);
    if (node instanceof HTMLDetailsElement) return h("details", { open: node.open }, children);
    if (node instanceof HTMLTableCellElement) {
      return h(tag as "td", { colspan: node.colSpan, rowspan: node.rowSpan }, children);
    }
    if (node instanceof HTMLInputElement) return h("span", {}, node.checked ? "☑" : "☐");
    if (node instanceof HTMLImageElement) {
      const source = node.getAttribute("src") ?? "";
      const file = fileAt(source);
      return file
        ? h("img", { src: fileUrl(file), alt: node.alt, loading: "lazy" })
        : anchor(source, node.alt || source);
    }
    return tag === "a" && node.hasChildNodes()
      ? anchor(node.getAttribute("href") ?? "", children)
      : h("span", {}, children);
  }

  function anchor(href: string, children: Child): HTMLElement {
    if (/^(https?|mailto):/i.test(href)) {
      return h("a", { href, target: "_blank", rel: "noopener noreferrer" }, children);
    }
    const file = fileAt(href);
    function onclick(event: Event): void {
      if (!href.startsWith("#")) return;
      event.preventDefault();
      anchors.get(href)?.scrollIntoView();
    }
    return file ? h("a", { href: link("files", file), onclick }, children) : h("span", {}, children);
  }

  function fileAt(address: string): string | undefined {
    try {
      const { protocol, host, pathname } = new URL(address, TREE + encodePath(path));
      return protocol === TREE && !host && /^\/(?!.*%2f)/i.test(pathname)
        ? decodeURIComponent(pathname)
        : undefined;
    } catch {
      return undefined;
    }
  }

  return div("prose", copy(parseInert(html).body));
}
