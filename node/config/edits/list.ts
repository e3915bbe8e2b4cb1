import {
  Document,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isSeq,
  Lexer,
  type Pair,
  parseDocument,
  type YAMLMap,
  YAMLSeq,
} from "yaml";
import { NineError } from "../../../os/mod.ts";
import { requireOthersKept, unshare } from "./aliases.ts";

const STYLE = { flowCollectionPadding: false, lineWidth: 0, verifyAliasOrder: false };

/** The list at a top-level key of `lux9.yaml`, for editing. It is empty if the key is missing. */
export class EditedList {
  readonly #document: Document.Parsed;
  readonly #list: YAMLSeq;

  constructor(readonly before: string, readonly key: string) {
    this.#document = parseDocument(before);
    const found = this.#document.get(key);
    this.#list = isSeq(found) ? found : new YAMLSeq();
    if (isAlias(found) || this.#list.items.some(isAlias)) {
      throw new NineError(
        "EINVAL",
        `${key} in lux9.yaml uses a YAML alias: edit it by hand, then lux9 apply`,
      );
    }
  }

  /** The entries that have this value at a field, ready to be changed. `expand` gives the value of a written text. */
  where(field: string, value: string, expand = (written: string): string => written): YAMLMap[] {
    const entries = this.#list.items.filter(isMap).filter((entry) => {
      const found = entry.get(field);
      const written: unknown = isAlias(found) ? found.resolve(this.#document)?.toJSON() : found;
      return typeof written === "string" && expand(written) === value;
    });
    unshare(this.#document, this.#list, entries);
    return entries;
  }

  add(entry: object | string): void {
    this.#list.add(this.node(entry));
  }

  remove(entries: readonly YAMLMap[]): void {
    this.#list.items = this.#list.items.filter((entry) => !entries.includes(entry as YAMLMap));
  }

  /** A value in the one-line style that commands write. */
  node(value: unknown): unknown {
    return this.#document.createNode(value, { flow: true });
  }

  text(): string {
    return withSection(
      this.before,
      this.#document,
      this.key,
      this.#list.items.length > 0 ? this.#list : undefined,
    );
  }
}

/**
 * The text with one top-level key rewritten, or removed if there is no `value`. The other keys keep their bytes, unless the
 * file is in flow style, is indented or has document markers. No comment is lost: those of removed entries move to the end of the section.
 */
export function withSection(
  text: string,
  document: Document.Parsed,
  name: string,
  value: YAMLSeq | YAMLMap | undefined,
): string {
  const edited = rewritten(text, document, name, value);
  requireOthersKept(text, edited, name);
  return edited;
}

function rewritten(
  text: string,
  document: Document.Parsed,
  name: string,
  value: YAMLSeq | YAMLMap | undefined,
): string {
  const { contents } = document;
  const pair = isMap(contents)
    ? contents.items.find(({ key }) => String(key) === name) as Pair | undefined
    : undefined;
  const start = isNode(pair?.key) ? pair.key.range![0] : text.length;
  const last = [pair?.value, pair?.key].find(isNode)?.range?.[2] ?? text.length;
  let end = text[last - 1] === "\n" ? last : text.indexOf("\n", last) + 1 || text.length;
  const isPlainMap = isMap(contents) && !contents.flow && text[contents.range[0] - 1] !== " ";
  if (contents !== null && !isPlainMap || /^(---|\.\.\.)/m.test(text)) {
    if (value === undefined) document.delete(name);
    else document.set(name, value);
    return withCommentsOf(text, document.toString(STYLE));
  }
  if (isCollection(pair?.value) && !pair.value.flow && pair.value.comment) {
    // The parser counts the comments above the next key to this one. They keep their bytes.
    const count = pair.value.comment.split("\n").filter(Boolean).length;
    const lines = text.slice(start, end).split(/(?<=\n)/);
    for (let left = count; left > 0 && /^\s*(#|$)/.test(lines.at(-1)!);) {
      if (lines.pop()!.includes("#")) left--;
    }
    end = start + lines.join("").length;
    pair.value.comment = undefined;
  }
  const section = withCommentsOf(text.slice(start, end), value === undefined ? "" : sectionText(name, value));
  const head = text.slice(0, start);
  const lineEnd = text.includes("\r\n") ? "\r\n" : "\n";
  const added = (head === "" || head.endsWith("\n") || section === "" ? "" : "\n") + section;
  return head + added.replace(/\r?\n/g, lineEnd) + text.slice(end);
}

function sectionText(name: string, value: YAMLSeq | YAMLMap): string {
  const section = new Document({});
  section.set(name, value);
  return section.toString(STYLE);
}

/** `after`, followed by the comments that only `before` has. */
function withCommentsOf(before: string, after: string): string {
  const lost = commentsIn(before);
  for (const comment of commentsIn(after)) if (lost.includes(comment)) lost.splice(lost.indexOf(comment), 1);
  return after + lost.map((comment) => `${comment}\n`).join("");
}

function commentsIn(text: string): string[] {
  return [...new Lexer().lex(text)].filter((token) => token.startsWith("#")).map((token) => token.trimEnd());
}
