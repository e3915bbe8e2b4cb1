/** The text that is indexed for a file. */
import { O, pieces, type RemoteFile, type Tree } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { characterStart, formOf, textOf } from "../../lib/text/saved_text.ts";
import { NOTES_XATTR } from "../../servers/computed/xattrs.ts";

/** Of a longer text, only the beginning is indexed. */
export const TEXT_BYTES_MAX = 4 * 1024 * 1024;
/** This much tells whether a file is text. */
const HEAD_BYTES = 64 * 1024;
/** Each section of a document can have its own headers and footers. */
const PARTS_MAX = 200;

export interface FileText {
  readonly text: string;
  /** The file has more text than this. */
  readonly isCut: boolean;
}

type Reader = (tree: Tree, path: string, signal: AbortSignal) => Promise<FileText>;

/** Reads the main part of an office document, and then the parts beside it that hold notes, headers and footers. */
const fromXml = (folder: string, main: string, others: RegExp): Reader => async (tree, path, signal) => {
  const top = `/x/zip${path}${folder}`;
  const body = await output(tree, `${top}/${main}`, signal);
  const names = await Array.fromAsync(tree.list(top, signal), ({ name }) => name);
  let text = xmlText(body.text);
  let isCut = body.isCut;
  for (const [index, name] of names.filter((name) => others.test(name)).entries()) {
    if (text.length > TEXT_BYTES_MAX || index === PARTS_MAX) {
      return { text: text.slice(0, TEXT_BYTES_MAX), isCut: true };
    }
    const part = await output(tree, `${top}/${name}`, signal);
    isCut ||= part.isCut;
    // Before the first paragraph there are only styles.
    const start = part.text.search(/<\w+:[ph][\s>]/);
    if (start >= 0) text += `\n${xmlText(part.text.slice(start))}`;
  }
  return { text: text.slice(0, TEXT_BYTES_MAX), isCut: isCut || text.length > TEXT_BYTES_MAX };
};

const openDocumentText = fromXml("", "content.xml", /^styles\.xml$/);

/** Documents that are read through translators, by the end of their name. */
const DOCUMENTS = new Map<string, Reader>([
  ["pdf", (tree, path, signal) => output(tree, `/x/pdf2text:partial=true${path}`, signal)],
  ["xlsx", workbookText],
  ["xlsm", workbookText],
  ["docx", fromXml("/word", "document.xml", /^(footnotes|endnotes|comments|header\d*|footer\d*)\.xml$/)],
  ["ods", openDocumentText],
  ["odt", openDocumentText],
  ["odp", openDocumentText],
]);

/** Undefined for a file that needs no translator. */
export function documentReader(path: string): Reader | undefined {
  return DOCUMENTS.get(/\.(\w+)$/.exec(path)?.[1].toLowerCase() ?? "");
}

/** Opens the file and reads its text, which is empty for other data. It does not wait for a borrow. */
export async function plainText(file: RemoteFile, size: number, signal: AbortSignal): Promise<FileText> {
  await file.open(O.RDONLY | O.NONBLOCK, signal);
  const head = await file.readBytes(0, Math.min(size, HEAD_BYTES), signal);
  const text = textIn(head, head.length < size);
  return text === "" || head.length >= size ? { text, isCut: false } : await readText(file, size, signal);
}

async function output(tree: Tree, path: string, signal: AbortSignal): Promise<FileText> {
  await using file = await tree.open(path, O.RDONLY, signal);
  const read = await readText(file, 0, signal);
  // Otherwise `lux9 advise` would report the notes as missed by a user's program. The text does not depend on the answer.
  await file.getxattr(NOTES_XATTR).catch(() => {});
  return read;
}

async function readText(file: RemoteFile, size: number, signal: AbortSignal): Promise<FileText> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const piece of pieces(file, { size: Math.min(size, TEXT_BYTES_MAX), signal })) {
    parts.push(piece.slice());
    if ((length += piece.length) > TEXT_BYTES_MAX) break;
  }
  const isCut = Math.max(size, length) > TEXT_BYTES_MAX;
  return { text: textIn(concatenate(parts).subarray(0, TEXT_BYTES_MAX), isCut), isCut };
}

function textIn(bytes: Uint8Array, isCut: boolean): string {
  const even = bytes.subarray(0, bytes.length - bytes.length % 4);
  const end = isCut && even.length > 4
    ? characterStart(even, even.length - 4, formOf(even).charset)
    : undefined;
  return textOf(bytes.subarray(0, end))?.text ?? "";
}

async function workbookText(tree: Tree, path: string, signal: AbortSignal): Promise<FileText> {
  let text = "";
  let isCut = false;
  // A sheet's words can be found even if its formulas have no results.
  const sheets = `/x/xlsx:stored=true${path}`;
  for (const { name } of await Array.fromAsync(tree.list(sheets, signal))) {
    if (text.length > TEXT_BYTES_MAX) break;
    const sheet = await output(tree, `${sheets}/${name}`, signal);
    isCut ||= sheet.isCut;
    text += `${name.replace(/\.csv$/, "")}\n${sheet.text}\n`;
  }
  return { text: text.slice(0, TEXT_BYTES_MAX), isCut: isCut || text.length > TEXT_BYTES_MAX };
}

const ENTITIES: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** Formatting may split a word, so only paragraphs, notes, drawings, fields and the elements for blanks part words. */
function xmlText(xml: string): string {
  return xml.replace(/<\/\w+:[ph]>/g, "\n").replace(
    /<\/?\w+:(s|tab|br|cr|line-break|p|h|note|annotation|frame|drawing|fldChar)(?=[\s/>])/g,
    " $&",
  )
    .replace(/<\w+:noBreakHyphen\b/g, "-$&").replace(/<[^<>]*>?/g, "")
    .replace(
      /&(?:(amp|lt|gt|quot|apos)|#(\d{1,6}|x[0-9a-fA-F]{1,5}));/g,
      (_, name, code) => name ? ENTITIES[name] : String.fromCodePoint(Number(`0${code}`)),
    );
}
