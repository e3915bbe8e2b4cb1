import { type Contents, fileUrl, read, runUrl, TEXT_BYTES_MAX } from "../base/api.ts";
import { type Child, h } from "../base/dom.ts";
import { explainBreak } from "../base/explain_break.ts";
import { extensionOf, nameOf } from "../base/paths.ts";
import { decode } from "../base/text.ts";
import { sizeText } from "../base/words.ts";
import { empty, messageOf, note, scroller } from "./controls.ts";
import { prose } from "./prose.ts";
import { table } from "./table.ts";

const PICTURES = /^(png|jpe?g|gif|webp|avif|hei[cf]|bmp|ico|svg)$/;
const RECORDINGS = /^(mp4|m4v|mkv|ogv|webm|mov|mp3|m4a|aac|og[ga]|opus|flac|wav)$/;
const MEDIA_BYTES_MAX = 64 * 1024 * 1024;

/** Shows a file. `as` gives the type where the path has none, as for an old version. */
export async function preview(path: string, signal: AbortSignal, as = path): Promise<Child> {
  const extension = extensionOf(as);
  const name = nameOf(as);
  if (PICTURES.test(extension) || extension === "pdf") return await media(path, name, signal);
  if (RECORDINGS.test(extension)) {
    const onerror = (): void =>
      player.replaceWith(empty("file", "This browser cannot play this file", "Download it to open it."));
    const player = h("video", { src: fileUrl(path), controls: true, "aria-label": name, onerror });
    return player;
  }
  const contents = await read(fileUrl(path), TEXT_BYTES_MAX, signal).catch(explainBreak);
  const decoded = decode(contents.bytes, contents.isCut);
  if (!decoded) {
    return empty("file", "No preview", "The page cannot show this type of file. Download it to open it.");
  }
  if (decoded.text === "") return empty("file", "This file is empty");
  const cut = note(contents.isCut && `Only the first ${sizeText(TEXT_BYTES_MAX)} are shown.`);
  let error: string | undefined;
  try {
    if (/^html?$/.test(extension)) {
      return [
        cut,
        prose(decoded.text, as),
        note([
          "Shown without styles and scripts. ",
          h("a", { href: fileUrl(path), target: "_blank", rel: "noopener" }, "Open in a sandbox"),
        ]),
      ];
    }
    if (/^(md|markdown)$/.test(extension) && !contents.isCut) {
      const html = await read(runUrl("md2html", path), 8 * TEXT_BYTES_MAX, signal);
      if (!html.isCut) return [notesOf(html), prose(new TextDecoder().decode(html.bytes), as)];
    }
    if (/^[ct]sv$/.test(extension)) return await csv(path, name, signal);
  } catch (thrown) {
    signal.throwIfAborted();
    error = `Shown as plain text. ${messageOf(thrown)}`;
  }
  return [note(error), note(decoded.note), cut, scroller(name, h("pre", {}, decoded.text))];
}

export const fillsWindow = (path: string): boolean => PICTURES.test(extensionOf(path)) && !mayBeText(path);

export function mayBeText(path: string): boolean {
  const extension = extensionOf(path);
  return extension === "svg" ||
    !(PICTURES.test(extension) || RECORDINGS.test(extension) || extension === "pdf");
}

/** The translators' notes on their guesses. */
export function notesOf({ headers }: Contents): Child {
  return note(decodeURIComponent(headers.get("Lux9-Notes") ?? ""));
}

/** The node's csv2json reads it, so that the table shows what a pipeline gets. It writes a row a line. */
async function csv(path: string, name: string, signal: AbortSignal): Promise<Child> {
  const json = await read(runUrl("csv2json:header=false", path), TEXT_BYTES_MAX, signal);
  const text = new TextDecoder().decode(json.bytes);
  const rows: string[][] = JSON.parse(json.isCut ? `${text.slice(0, text.lastIndexOf(",\n"))}]` : text);
  const hasHeader = rows.length > 1 && rows[0].length === rows[1].length &&
    rows[0].filter((cell) => /\p{L}/u.test(cell)).length > rows[0].length / 2;
  return [
    notesOf(json),
    note(json.isCut && "Only the start of this file is shown."),
    scroller(name, table(hasHeader ? rows.shift() : undefined, rows)),
  ];
}

async function media(path: string, name: string, signal: AbortSignal): Promise<Child> {
  const extension = extensionOf(name);
  if (extension === "pdf" && !navigator.pdfViewerEnabled) {
    return empty("file", "This browser shows no PDF inside a page", "Download it to open it.");
  }
  const { bytes, isCut } = await read(fileUrl(path), MEDIA_BYTES_MAX, signal).catch(explainBreak);
  if (isCut) return empty("file", "Too large for a preview", "Download it to open it.");
  if (extension === "pdf") {
    // The type is fixed here, so HTML in a file named .pdf goes to the PDF viewer too.
    const src = URL.createObjectURL(new Blob([bytes], { type: "application/pdf" }));
    signal.addEventListener("abort", () => URL.revokeObjectURL(src));
    return h("iframe", { src, title: name });
  }
  const src = await pictureUrl(bytes, `image/${extension === "svg" ? "svg+xml" : extension}`);
  signal.throwIfAborted();
  const reason = /^hei/.test(extension)
    ? "This browser cannot show HEIC pictures"
    : "This picture cannot be read";
  const picture = h("img", {
    class: "picture",
    src,
    alt: name,
    onerror: (): void => picture.replaceWith(empty("file", reason, "Download it to open it.")),
  });
  return picture;
}

/** A blob: address has the page's origin, which an SVG opened in a new tab must not get. A data: address has none. */
export async function pictureUrl(bytes: Uint8Array<ArrayBuffer>, type: string): Promise<string> {
  const reader = new FileReader();
  reader.readAsDataURL(new Blob([bytes], { type }));
  await new Promise((done) => reader.onloadend = done);
  return String(reader.result);
}
