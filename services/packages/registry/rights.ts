import { z } from "zod";

const text = z.string().min(1).max(1024).regex(/^\P{C}*$/u, "must have no control characters");
const path = text.regex(/^(\/|(\/(?!\.\.?(\/|$))[^/]+)+)$/, "must be an absolute path without . and ..");
const list = <T>(item: z.ZodType<T>) => z.array(item).max(32).optional();

/** The `grants` of a server that a package may ask for. It is strict, so that no right is granted that was not shown. */
export const RIGHTS = z.strictObject({
  read: list(path),
  write: list(path),
  devices: list(path),
  connect: list(text),
  listen: list(text),
  tree: list(z.strictObject({ path, write: z.boolean().default(false) })),
  secrets: list(text),
});
export type Rights = z.infer<typeof RIGHTS>;

const VERBS: Readonly<Record<keyof Rights, string>> = {
  read: "read on this machine",
  write: "read and write on this machine",
  devices: "use the device",
  connect: "connect to",
  listen: "listen on",
  tree: "read in the tree",
  secrets: "get the secret",
};
const KINDS = Object.keys(VERBS) as (keyof Rights)[];
type Item = string | { path: string; write: boolean };

function lineOf(kind: keyof Rights, item: Item): string {
  if (typeof item === "string") return `${VERBS[kind]} ${item}`;
  return `${item.write ? "read and write in the tree" : VERBS[kind]} ${item.path}`;
}

/** One line for each right. */
export function rightLines(rights: Rights): string[] {
  return KINDS.flatMap((kind) => (rights[kind] ?? []).map((item) => lineOf(kind, item)));
}

/** The lines of the rights that are wanted and not granted. */
export function addedRights(granted: Rights, wanted: Rights): string[] {
  const has = new Set(rightLines(granted));
  return rightLines(wanted).filter((line) => !has.has(line));
}

/**
 * The grants after an update. Those that the owner added stay, and those that only the old version asked for go.
 *
 *     granted a, b, x   old version a, b   new version b, c   →   x, b, c
 */
export function updatedRights<Granted extends Rights>(
  granted: Granted,
  before: Rights,
  after: Rights,
): Granted {
  const asked = new Set([...rightLines(before), ...rightLines(after)]);
  const lists = KINDS.map((kind) => {
    const own = (granted[kind] as Item[] | undefined)?.filter((item) => !asked.has(lineOf(kind, item))) ?? [];
    const all = [...own, ...after[kind] ?? []];
    return [kind, all.length > 0 ? all : undefined];
  });
  return { ...granted, ...Object.fromEntries(lists) };
}
