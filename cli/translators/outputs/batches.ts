import { dirname } from "node:path";
import { z } from "zod";
import { BATCH_XATTR, type Tree } from "../../../9p/client_only.ts";
import { joinPath } from "../../../os/mod.ts";
import { SUBTREE_SUFFIX } from "../../../servers/computed/xattrs.ts";
import { subtreeAbove } from "./find_outputs.ts";
import { isFinal, MADE, type Made } from "./make_output.ts";

const BATCH = z.object({
  made: z.array(z.tuple([z.string(), MADE])),
  hasGroups: z.boolean().optional(),
  next: z.number().optional(),
});
type Batch = z.infer<typeof BATCH>;

/** Fewer missing outputs of a directory are asked for one by one. */
const OUTPUTS_MIN = 8;
/** At the end of a batch of long runs outside groups, most nodes are idle. The first batch may be slow only because a module is compiled. */
const SLOW_BATCHES_MAX = 2;
const SLOW_OUTPUT_MS = 50;
export const DEFAULT_JOBS = 16;

interface BatchOptions {
  readonly jobs: number;
  readonly withContents: boolean;
  readonly subtrees: ReadonlySet<string>;
  isMissing(path: string): boolean;
}

/** The files that one series of batches covers: those in a directory, or at any depth below it. */
interface Scope {
  readonly dir: string;
  readonly isSubtree: boolean;
}

/** Has the node compute the members of directories in batches. It may leave any out. */
export async function* madeInBatches(
  tree: Tree,
  members: readonly string[],
  options: BatchOptions,
): AsyncGenerator<[string, Made]> {
  const batches = batchesOf(tree, members, options);
  // The node works on the next batch while the copies of this one are written.
  for (let coming = batches.next();;) {
    const { done, value } = await coming;
    if (done) return;
    coming = batches.next();
    // Writing copies never yields, so the request has to leave first.
    await tree.stat("/");
    yield* value.filter(([, made]) => isFinal(made));
  }
}

async function* batchesOf(
  tree: Tree,
  members: readonly string[],
  options: BatchOptions,
): AsyncGenerator<[string, Made][]> {
  let slowCount = 0;
  for (const scope of scopesOf(members, options)) {
    for (let from = 0; slowCount < SLOW_BATCHES_MAX;) {
      const beganMs = performance.now();
      // Asking for each output then gives the reason.
      const batch = await ask(tree, scope, from, options).catch(() => undefined);
      if (!batch) break;
      const { made, hasGroups, next = 0 } = batch;
      const outputMs = (performance.now() - beganMs) / made.length;
      slowCount = !hasGroups && outputMs > SLOW_OUTPUT_MS ? slowCount + 1 : 0;
      yield made.map(([name, one]) => [joinPath(scope.dir, name), one]);
      if (made.some(([, { isOverQuota }]) => isOverQuota)) return;
      if (next <= from) break;
      from = next;
    }
  }
}

/** A batch brings the cached outputs too, so it is asked for only where most are missing. */
function* scopesOf(members: readonly string[], { subtrees, isMissing }: BatchOptions): Generator<Scope> {
  const isWorthBatches = (paths: readonly string[]) =>
    paths.filter(isMissing).length >= Math.max(OUTPUTS_MIN, paths.length / 2);
  for (const [subtree, below] of Map.groupBy(members, (path) => subtreeAbove(path, subtrees))) {
    if (subtree !== undefined && isWorthBatches(below)) yield { dir: subtree, isSubtree: true };
    else {
      for (const [dir, paths] of Map.groupBy(below, (path) => dirname(path))) {
        if (isWorthBatches(paths)) yield { dir, isSubtree: false };
      }
    }
  }
}

async function ask(
  tree: Tree,
  { dir, isSubtree }: Scope,
  from: number,
  { jobs, withContents }: BatchOptions,
): Promise<Batch> {
  await using file = await tree.walk(dir, { follow: true });
  const name = `${BATCH_XATTR}:${from}:${jobs}${withContents ? ":contents" : ""}`;
  const answer = await file.getxattr(isSubtree ? name + SUBTREE_SUFFIX : name);
  return BATCH.parse(JSON.parse(new TextDecoder().decode(answer)));
}
