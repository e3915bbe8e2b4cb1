/** A 9P reply carries only an errno. This adds the node's reason, the path and a next step. */
import { namesOf, pathOf, type Tree } from "../../9p/client_only.ts";
import { escapeLines } from "../../lib/text/escape.ts";
import { Errno, errnoName, errnoOf, exists, NineError, reasonOf } from "../../os/mod.ts";
import { shellWord, visible } from "./output.ts";

/** Stands between an errno's phrase and the node's reason. */
const REASON_LINE = "\n    ";
const REASON_MS_MAX = 2000;
const REASON_CHARS_MAX = 1000;

/** Commands expect these in their ordinary work, and the phrase says enough. */
const PLAIN: readonly number[] = (
  ["ENOENT", "EEXIST", "ENOTDIR", "EISDIR", "ENOTEMPTY", "EXDEV", "EINTR", "EBADF", "ENODATA"] as const
).map((name) => Errno[name]);

/** The tree from which an error reply came. */
const trees = new WeakMap<object, Tree>();

/** From now on, each unusual error reply gets the node's reason before it is thrown. */
export function explainErrors(tree: Tree): void {
  const lookUps = new Set<AbortSignal | undefined>();
  tree.client.amendError = async (error, request, signal) => {
    const { replyNumber } = error as { replyNumber?: number };
    const isOwn = lookUps.has(signal) || request === "Tclunk" && lookUps.size > 0;
    if (replyNumber === undefined || isOwn) return;
    trees.set(error, tree);
    if (PLAIN.includes(error.errno) || request.startsWith("Txattr") || tree.client.dialect !== "9P2000.L") {
      return;
    }
    const timeout = AbortSignal.timeout(REASON_MS_MAX);
    lookUps.add(timeout);
    try {
      await using log = await tree.walk("/log/errors", {}, timeout);
      const reason = new TextDecoder().decode(await log.getxattr(`user.lux9.reason.${replyNumber}`, timeout));
      if (reason !== error.message) error.message += REASON_LINE + await brief(escapeLines(reason));
    } catch { /* Other servers keep no reasons. */ }
    lookUps.delete(timeout);
  };
}

/** Runs an action, and words its error as `failureOn` does. */
export async function onPath<T>(path: string, action: () => Promise<T>, shown = path): Promise<T> {
  try {
    return await action();
  } catch (thrown) {
    if (!(thrown instanceof NineError)) throw thrown;
    throw new NineError(thrown.errno, await failureOn(path, thrown, shown));
  }
}

/** `PATH: phrase`, and the reason or a next step. */
export async function failureOn(path: string, thrown: unknown, shown = path): Promise<string> {
  const text = `${visible(shown)}: ${reasonOf(thrown)}`;
  const tree = trees.get(thrown as object);
  if (tree === undefined) return text;
  const reason = await loggedReason(tree, path, thrown);
  if (reason !== undefined) return text + REASON_LINE + reason;
  return errnoOf(thrown) === Errno.ENOENT ? `${text}: ${visible(await stepForMissing(tree, path))}` : text;
}

/** The reason that the message lacks, by its path in the node's log. */
export async function loggedReason(tree: Tree, path: string, thrown: unknown): Promise<string | undefined> {
  if (reasonOf(thrown).includes(REASON_LINE)) return undefined;
  const clean = pathOf(namesOf(path));
  // ENOENT is vague for a file that is there: its recipe lacks an input or a module.
  const isVague = !PLAIN.includes(errnoOf(thrown)) || /^\/(x|n|snap)\//.test(clean) ||
    errnoOf(thrown) === Errno.ENOENT && await isThere(tree, clean);
  if (!isVague) return undefined;
  const { reasonOnPath }: typeof import("../../faces/client/control/mod.ts") = await import(
    import.meta.resolve("../../faces/client/control/mod.ts")
  );
  const reason = await reasonOnPath(tree, clean, thrown);
  return reason === reasonOf(thrown) ? undefined : reason && await brief(reason);
}

async function brief(reason: string): Promise<string> {
  if (reason.length <= REASON_CHARS_MAX) return reason;
  // Short commands must start fast.
  const { withoutMiddle }: typeof import("../../lib/text/without_middle.ts") = await import(
    import.meta.resolve("../../lib/text/without_middle.ts")
  );
  return `${withoutMiddle(reason, REASON_CHARS_MAX)} (lux9 why shows all of it)`;
}

/** The node's reason in a text of `failureOn`, if it gave one. */
export function nodeReasonIn(failure: string): string | undefined {
  return failure.split(REASON_LINE)[1];
}

/** The message with the errno's name behind its phrase. */
export function withErrnoName(thrown: unknown): string {
  const [phrase, ...reason] = reasonOf(thrown).split(REASON_LINE);
  return [`${phrase} (${errnoName(errnoOf(thrown))})`, ...reason].join(REASON_LINE);
}

async function stepForMissing(tree: Tree, path: string): Promise<string> {
  if (exists(path)) {
    return "this machine's file is not in the tree; lux9 folder add or lux9 serve adds its folder";
  }
  const names = namesOf(path).slice(0, -1);
  while (names.length > 0 && !await isThere(tree, pathOf(names))) names.pop();
  return `see lux9 ls ${shellWord(pathOf(names))}`;
}

function isThere(tree: Tree, path: string): Promise<boolean> {
  return tree.stat(path, { follow: true }).then(() => true, () => false);
}
