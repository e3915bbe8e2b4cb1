import { isDeepStrictEqual } from "node:util";
import { type Document, type Node, parseDocument, visit } from "yaml";
import { NineError } from "../../../os/mod.ts";

/**
 * Makes `parts` of a section safe to edit: aliases in them, and the section's aliases of them, are replaced by their values.
 * Otherwise an edit would miss a value, or change it in a second place.
 */
export function unshare(document: Document.Parsed, section: Node, parts: readonly Node[]): void {
  const inside = new Set<unknown>();
  for (const part of parts) visit(part, { Node: (_, node) => void inside.add(node) });
  visit(section, {
    Alias(_, alias) {
      const source = alias.resolve(document);
      if (source === undefined || !inside.has(alias) && !inside.has(source)) return;
      const copy = document.createNode(source.toJS(document), { flow: true, aliasDuplicateObjects: false });
      return Object.assign(copy, { comment: alias.comment, commentBefore: alias.commentBefore });
    },
  });
}

/** Refuses an edit of the top-level key `name` that reaches another key through an alias. */
export function requireOthersKept(before: string, after: string, name: string): void {
  const others = (text: string) => ({ ...parseDocument(text).toJS(), [name]: undefined });
  try {
    if (isDeepStrictEqual(others(before), others(after))) return;
  } catch {
    // The edit has removed the anchor of an alias.
  }
  throw new NineError(
    "EINVAL",
    `Another key of lux9.yaml has a YAML alias of this value in ${name}: edit it by hand, then lux9 apply`,
  );
}
