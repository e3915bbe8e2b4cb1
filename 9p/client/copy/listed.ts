import { splitPath } from "../path.ts";
import type { U64 } from "../../qid.ts";
import { NineError } from "../../../os/mod.ts";
import type { CopySide } from "./side.ts";
import type { Slots } from "../../../lib/async/slots.ts";

/** The names in a directory. With a failure, those that came before it. */
export interface Listed {
  readonly names: readonly string[];
  readonly failure?: { readonly thrown: unknown };
}

/** A directory on the way to another. */
interface Above {
  readonly id: U64;
  readonly path: string;
  readonly above: Above | undefined;
}

/** PATH_MAX allows no deeper tree to be named. */
const DEPTH_MAX = 2048;

/**
 * Lists a directory tree, by relative path (`""`, `/sub`). A copy lists everything first: its target may lie
 * inside its source under some name, and would be copied endlessly. A directory that leads back to one above
 * it, as a tree that is mounted in itself, is a failure.
 */
export async function listTree(
  side: CopySide,
  root: string,
  id: U64,
  { slots, signal, onListed }: { slots: Slots; signal?: AbortSignal; onListed(path: string): void },
): Promise<Map<string, Listed>> {
  const found = new Map<string, Listed>();

  async function list(below: string, depth: number, above: Above): Promise<void> {
    const names = new Set<string>();
    const inside: Promise<void>[] = [];
    const free = await slots.take();
    try {
      if (depth > DEPTH_MAX) {
        throw new NineError("ENAMETOOLONG", `The tree is deeper than ${DEPTH_MAX} directories`);
      }
      if (await leadsBack(side, above, signal)) throw loop();
      for await (const { name, isDirectory, id } of side.entries(join(root, below), signal)) {
        // A name that a server lists twice is copied once: the second could lead through the first.
        if (names.has(name)) continue;
        names.add(name);
        if (!isDirectory) continue;
        const path = `${below}/${name}`;
        inside.push(list(path, depth + 1, { id, path: join(root, path), above }));
      }
      found.set(below, { names: [...names] });
      onListed(below);
    } catch (thrown) {
      found.set(below, { names: [...names], failure: { thrown } });
    } finally {
      free();
    }
    await Promise.all(inside);
  }

  await list("", 0, { id, path: root, above: undefined });
  return found;
}

/** The path of what is at `below`, which is empty or begins with a slash. */
export function join(path: string, below: string): string {
  return path.endsWith("/") && below !== "" ? path + below.slice(1) : path + below;
}

async function leadsBack(side: CopySide, dir: Above, signal?: AbortSignal): Promise<boolean> {
  for (let at = dir.above; at; at = at.above) {
    if (at.id !== dir.id) continue;
    // Plan 9's exportfs lists files of different servers with equal qids. Only its stat tells them apart.
    const inner = await side.stat(dir.path, false, signal);
    const outer = await side.stat(at.path, false, signal);
    if (inner?.id === outer?.id) return true;
  }
  return false;
}

function loop(): NineError {
  return new NineError(
    "ELOOP",
    "Skipped: it is one of the directories above it, and copying it would never end",
  );
}

/** A temporary name in the file's directory. */
export function besidePath(path: string): string {
  return join(splitPath(path).dir, `/.lux9-${crypto.randomUUID().slice(0, 8)}`);
}
