import { type Contents, type FileInfo, get, hasStatus, read } from "../base/api.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import { link } from "../base/paths.ts";
import { decode } from "../base/text.ts";
import { plural, sizeText, visible } from "../base/words.ts";
import { button, failure, linkButton, scroller } from "./controls.ts";
import { icon } from "./icon.ts";
import { notesOf, pictureUrl } from "./preview.ts";
import { prose } from "./prose.ts";
import { jsonTable } from "./table.ts";

const BYTES_MAX = 256 * 1024;
/** The start of a picture cannot be shown. */
const PICTURE_BYTES_MAX = 16 * 1024 * 1024;
/** Tables are drawn again after each key. */
const ROWS_MAX = 50;
const HEX_BYTES = 256;
/** For a translator whose output has more than one type, such as `thumbnail`. */
const SIGNATURES = { "image/jpeg": /^ÿØÿ/, "image/png": /^.PNG/s, "image/webp": /^RIFF.{4}WEBP/s };
/** The type of a translator that shows its input as a folder. */
export const FOLDER_TYPE = "inode/directory";

export interface Output {
  readonly element: HTMLElement;
  /** The media type of the last answer, if it is known. */
  readonly type: string | undefined;
  /** Shows the answer at an address, and says whether there was one. An output that is a folder is listed at `treePath`. */
  load(url: string, signal: AbortSignal, treePath?: string): Promise<boolean>;
  /** Says that an earlier stage failed. */
  block(): void;
}

/** The pane beside a stage. While a half-typed filter fails, the last good output stays below the error. */
export function output(label: string, path: string, declaredType?: string): Output {
  const error = div("");
  const notes = div("");
  const modes = div("modes");
  const facts = h(
    "span",
    { class: "grow", role: "status" },
    "Running… A translator is compiled at its first use.",
  );
  const body = scroller(label);
  const element = div("output", div("bar-title row", facts, modes), error, notes, body);
  let isRaw = false;
  let type = declaredType;

  async function showFile(url: string, signal: AbortSignal): Promise<void> {
    const startedMs = performance.now();
    const contents = await read(
      url,
      declaredType?.startsWith("image/") ? PICTURE_BYTES_MAX : BYTES_MAX,
      signal,
    );
    const ms = performance.now() - startedMs;
    const start = String.fromCharCode(...contents.bytes.subarray(0, 12));
    type = Object.entries(SIGNATURES).find(([, signature]) => signature.test(start))?.[0] ?? declaredType;
    const src = type?.startsWith("image/") && !contents.isCut && await pictureUrl(contents.bytes, type);
    signal.throwIfAborted();
    const isCut = contents.isCut || contents.bytes.length > BYTES_MAX && !src;
    const bytes = isCut ? contents.bytes.subarray(0, BYTES_MAX) : contents.bytes;
    show({ ...contents, bytes, isCut }, ms, src && h("img", { class: "picture", src, alt: label }));
  }

  async function showFolder(treePath: string, signal: AbortSignal): Promise<void> {
    const query = { path: treePath, sort: "name", limit: String(ROWS_MAX) };
    const { entries, next } = await get<{ entries: FileInfo[]; next?: string }>("list", query, signal);
    type = FOLDER_TYPE;
    facts.textContent = `A folder with ${next ? "more than " : ""}${plural(entries.length, "item")}`;
    fill(modes, linkButton("files", "Open the folder", link("files", treePath)));
    fill(notes);
    const rows = entries.map(({ path, name, type }) =>
      h(
        "li",
        {},
        h(
          "a",
          { href: link("files", path) },
          icon(type === "directory" ? "files" : "file"),
          span("", visible(name)),
        ),
      )
    );
    fill(body, h("ul", { class: "list" }, rows));
  }

  function show(contents: Contents, ms: number, picture: Child): void {
    const { bytes, isCut } = contents;
    const text = decode(bytes, isCut)?.text;
    const lines = text && plural(text.replace(/\n$/, "").split("\n").length, "line");
    facts.textContent = [
      isCut ? `The first ${sizeText(bytes.length)}` : sizeText(bytes.length),
      lines,
      `${Math.ceil(ms)} ms`,
    ].filter(Boolean).join(" · ");
    const rich = picture || text && (type === "text/html" ? prose(text, path) : jsonTable(text, ROWS_MAX));
    const mode = (name: string, raw: boolean) =>
      Object.assign(
        button(name, () => {
          isRaw = raw;
          show(contents, ms, picture);
        }),
        { ariaPressed: String(isRaw === raw) },
      );
    const richName = type === "text/html" ? "Page" : "Table";
    fill(modes, rich && text && [mode(picture ? "Picture" : richName, false), mode("Text", true)]);
    fill(notes, notesOf(contents));
    fill(
      body,
      (!isRaw || !text) && rich ||
        h("pre", {}, text === undefined ? hex(bytes) : text || span("muted", "No output")),
    );
  }

  return {
    element,
    get type() {
      return type;
    },
    async load(url, signal, treePath) {
      element.classList.add("running");
      try {
        await showFile(url, signal).catch((thrown) =>
          treePath && hasStatus(thrown, 409)
            ? showFolder(treePath, signal).catch(() => Promise.reject(thrown))
            : Promise.reject(thrown)
        );
        fill(error);
      } catch (thrown) {
        signal.throwIfAborted();
        facts.textContent = body.hasChildNodes() ? "Failed. The last good output is below" : "Failed";
        fill(error, failure(thrown));
      }
      element.classList.remove("running");
      return !error.hasChildNodes();
    },
    block() {
      element.classList.remove("running");
      facts.textContent = "Waiting for the stage above";
      for (const part of [error, notes, modes, body]) fill(part);
    },
  };
}

function hex(bytes: Uint8Array): Child {
  const start = Array.from(bytes.subarray(0, HEX_BYTES), (byte) => byte.toString(16).padStart(2, "0")).join(
    " ",
  );
  return [start, bytes.length > HEX_BYTES && " …"];
}
