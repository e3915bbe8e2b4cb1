/** Deletions within this time count as one. */
export const WINDOW_MS = 10 * 60_000;

/** A large deletion takes more than a quarter of the files and at least ten, or all of at least three. */
function isLarge(deleted: number, total: number): boolean {
  return deleted >= 10 && deleted > total / 4 || deleted >= 3 && deleted >= total;
}

/** The usual endings, and the locks of LibreOffice, Microsoft Office, Emacs, Firefox and Chromium. */
const LOCK = /(^|[._-])(lock|lck|lockfile|pid)$|^\.~lock\..*#$|^~\$|^\.#|^\.parentlock$|^SingletonLock$/is;
/** A lock names at most its owner. */
const LOCK_BYTES_MAX = 1024;
/** These list the versions of a project's packages. */
const PACKAGE_LIST =
  /^(bun|cargo|composer|deno|flake|gemfile|mix|pdm|pipfile|podfile|poetry|pubspec|uv|yarn)\.lock$/i;
const VIM_SWAP = /^\..+\.sw[m-p]$/s;

/** Whether a file only says that a program is at work. Left behind on another node, it would lock that program out. */
export function isLockFile(name: string, size: number): boolean {
  return VIM_SWAP.test(name) || size <= LOCK_BYTES_MAX && LOCK.test(name) && !PACKAGE_LIST.test(name);
}

/** Decides whether the deletions on one side may be copied to the other. */
export class DeletionGuard {
  /** Deletions that a user has confirmed, and that have not been made yet. */
  #allowance = 0;
  #allowedMs = 0;
  #recent: { readonly atMs: number; readonly files: number; readonly total: number }[] = [];

  /** `total` counts the folder's files, with those that are to be deleted. */
  holds(files: number, total: number, nowMs: number): boolean {
    this.#recent = this.#recent.filter(({ atMs }) => atMs > nowMs - WINDOW_MS);
    if (nowMs > this.#allowedMs + WINDOW_MS) this.#allowance = 0;
    if (files <= this.#allowance) return false;
    // Files that come and go, as in a build, leave the folder as large as it was, and do not add up.
    const before = Math.max(total, ...this.#recent.map(({ total }) => total));
    const earlier = Math.min(before - total, this.#recent.reduce((sum, { files }) => sum + files, 0));
    return isLarge(files - this.#allowance + earlier, before);
  }

  allow(files: number, nowMs: number): void {
    this.#allowance += files;
    this.#allowedMs = nowMs;
    this.#recent = [];
  }

  passed(files: number, total: number, nowMs: number): void {
    const confirmed = Math.min(files, this.#allowance);
    this.#allowance -= confirmed;
    if (files > confirmed) this.#recent.push({ atMs: nowMs, files: files - confirmed, total });
  }
}
