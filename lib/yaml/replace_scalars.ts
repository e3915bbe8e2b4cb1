import { isAlias, isMap, isScalar, isSeq, parseDocument } from "yaml";

type Replace = (path: readonly string[], written: unknown) => string | number | undefined;

/** A valid text in which the values that `replace` returns stand unquoted for the written ones. All else stays. */
export function replaceScalars(text: string, replace: Replace): string {
  const document = parseDocument(text, { stringKeys: true });
  const replaced = new Set<unknown>();
  let result = "";
  let end = 0;

  function visit(node: unknown, path: readonly string[]): void {
    if (isMap(node)) return node.items.forEach(({ key, value }) => visit(value, [...path, String(key)]));
    if (isSeq(node)) return node.items.forEach((item, i) => visit(item, [...path, String(i)]));
    if (!isScalar(node) && !isAlias(node)) return;
    const scalar = isAlias(node) ? node.resolve(document) : node;
    if (!isScalar(scalar)) return;
    // An alias keeps its own value: its key may have another unit than the key of its anchor.
    const value = replace(path, scalar.value) ??
      (replaced.has(scalar) ? JSON.stringify(scalar.value) : undefined);
    if (value === undefined) return;
    replaced.add(node);
    const [from, to] = node.range!;
    result += text.slice(end, from) + value;
    end = from + text.slice(from, to).trimEnd().length;
  }

  visit(document.contents, []);
  return result + text.slice(end);
}
