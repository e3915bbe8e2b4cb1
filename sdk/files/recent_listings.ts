import { type MaybePromise, type RequestContext, then } from "../../9p/mod.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import type { Folder, Item, Items } from "./description.ts";

/** Why a name is looked up. Only a `stat` may get an answer from an earlier call of `list`. */
export type Purpose = "stat" | "list" | "use";

/** A result is reused for a second after its call, or after a scan has reached another entry. So a slow `ls -l` costs no more. */
const REUSE_MS = 1000;
const AGE_MS_MAX = 30_000;
/** A longer pause ends a scan. */
const PAUSE_MS_MAX = 5000;
const SCANS_MAX = 64;

/** A listing of a folder by one user, and the lookups that follow it without a pause. */
interface Scan {
  usedAtMs: number;
  readonly reachedNames: Set<string>;
  last?: { readonly items: Items; readonly atMs: number; readonly changes: number };
}

/** Lets the lookups after a listing share its result. `ls -l` looks up every entry, and `list` may fetch from a web API. */
export class RecentListings {
  readonly #scans = new Map<string, Scan>();
  #changes = 0;
  /** Shared by all scans, since each lookup also passes through the folders above. */
  #advancedAtMs = 0;

  /** Call it after a client's change, which may show in any folder. */
  readonly invalidate = (): void => void this.#changes++;

  /** Calls the folder's `list`, and begins a scan. `id` identifies the folder. */
  list(id: string, folder: Folder, call: RequestContext): MaybePromise<Items> {
    if (folder.fixedItems) return folder.fixedItems;
    if (folder.find) return folder.list(call);
    const scan = { usedAtMs: performance.now(), reachedNames: new Set<string>() };
    evictOldest(this.#scans, SCANS_MAX);
    this.#scans.set(keyOf(id, call), scan);
    return this.#refresh(scan, folder, call);
  }

  find(
    id: string,
    folder: Folder,
    name: string,
    purpose: Purpose,
    call: RequestContext,
  ): MaybePromise<Item | undefined> {
    if (folder.find) return folder.find(name, call);
    const pick = (items: Items) => Object.hasOwn(items, name) ? items[name] : undefined;
    if (folder.fixedItems || purpose === "list") return then(this.list(id, folder, call), pick);
    const key = keyOf(id, call);
    const scan = this.#scans.get(key);
    const nowMs = performance.now();
    if (!scan || nowMs - scan.usedAtMs > PAUSE_MS_MAX) {
      this.#scans.delete(key);
      return then(folder.list(call), pick);
    }
    scan.usedAtMs = nowMs;
    const { last } = scan;
    const isRecent = purpose === "stat" && last?.changes === this.#changes &&
      nowMs - last.atMs <= AGE_MS_MAX && nowMs - Math.max(last.atMs, this.#advancedAtMs) <= REUSE_MS;
    const reused = isRecent ? pick(last.items) : undefined;
    if (reused !== undefined && !scan.reachedNames.has(name)) {
      scan.reachedNames.add(name);
      this.#advancedAtMs = nowMs;
    }
    // A missing name may be new, so it is always asked for.
    return reused ?? then(this.#refresh(scan, folder, call), pick);
  }

  #refresh(scan: Scan, folder: Folder, call: RequestContext): MaybePromise<Items> {
    const changes = this.#changes;
    return then(folder.list(call), (items) => {
      scan.usedAtMs = performance.now();
      scan.last = { items, atMs: scan.usedAtMs, changes };
      return items;
    });
  }
}

/** `list` may show each user other items. */
function keyOf(id: string, { user }: RequestContext): string {
  return `${user.standing}\0${user.name}\0${id}`;
}
