/** The `If` header, RFC 4918 section 10.4. It holds if one of its lists does; a list holds if all its conditions do. */
import { NineError } from "../../os/mod.ts";
import { isSameTag } from "../client/files/mod.ts";

export interface Condition {
  readonly not: boolean;
  readonly kind: "token" | "etag";
  readonly value: string;
}

export interface IfList {
  /** The resource that the list is about; undefined for the request's own. */
  readonly url: string | undefined;
  readonly conditions: readonly Condition[];
}

/** Each list may cost a stat. */
const LISTS_MAX = 256;
const WORD = /\s*(<[^<>\s]+>|\[\s*(?:W\/)?"[^"]*"\s*\]|[()]|not)/giy;

/** EINVAL if the header is malformed. */
export function parseIf(header: string): IfList[] {
  const malformed = () =>
    new NineError("EINVAL", `The If header must have 1 to ${LISTS_MAX} lists such as (<token> ["etag"])`);
  const lists: IfList[] = [];
  let url: string | undefined;
  let conditions: Condition[] | undefined;
  let not = false;
  let end = 0;
  for (const { 0: whole, 1: word, index } of header.matchAll(WORD)) {
    if (conditions === undefined) {
      if (word === "(") conditions = [];
      else if (word.startsWith("<")) url = word.slice(1, -1);
      else throw malformed();
    } else if (word === ")" && conditions.length > 0 && !not) {
      lists.push({ url, conditions });
      conditions = undefined;
      end = index + whole.length;
    } else if (word.startsWith("<") || word.startsWith("[")) {
      conditions.push({
        not,
        kind: word.startsWith("<") ? "token" : "etag",
        value: word.slice(1, -1).trim(),
      });
      not = false;
    } else if (word.toLowerCase() === "not" && !not) not = true;
    else throw malformed();
  }
  if (end !== header.trimEnd().length || lists.length > LISTS_MAX) throw malformed();
  return lists;
}

/** Whether a list holds for a resource with that ETag and those locks. */
export function listHolds(list: IfList, etag: string | undefined, tokens: readonly string[]): boolean {
  const opaque = (tag?: string) => tag?.replace(/^W\//, "");
  return list.conditions.every(({ not, kind, value }) =>
    not !== (kind === "token" ? tokens.includes(value) : isSameTag(opaque(value)!, opaque(etag)))
  );
}

/** A token counts as submitted wherever it stands in the header (section 10.4.1). */
export function submittedTokens(lists: readonly IfList[]): string[] {
  return lists.flatMap(({ conditions }) => conditions).filter(({ kind }) => kind === "token")
    .map(({ value }) => value);
}

/** The header Lock-Token. Explorer leaves out its brackets. */
export function lockTokenOf({ headers }: Request): string | undefined {
  return headers.get("Lock-Token")?.replace(/^<|>$/g, "");
}
