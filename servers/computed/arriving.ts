import type { Qid } from "../../9p/mod.ts";

type Path = Qid["path"];

/** The longest pause between two requests of a program that copies a folder. */
const QUIET_MS = 2000;
/** The same, if the recipe is the only file that the user has created: it was probably copied alone. */
const ALONE_MS = 500;
/** The longest time that an output stays hidden. */
const WAIT_MS_MAX = 30_000;
const RECIPES_MAX = 10_000;
const USERS_MAX = 1000;

interface Recipe {
  readonly dir: Path;
  /** The burst of writes in which it was created. */
  readonly activity: Activity;
  readonly madeMs: number;
  readonly isCopy: boolean;
}

/** One user's burst of writes. */
interface Activity {
  wroteMs: number;
  /** Files and directories that were made in it. */
  made: number;
}

/**
 * Recipes that are being copied in, detected when a program sets the mtime of a file that it just created, as
 * `cp -a` and tar do. Their outputs stay hidden at first: the program may have copies of those too, and `cp`
 * stops if a file that it wants to create exists. The outputs appear when the program sets the folder's own
 * mtime, or when the user pauses. A recipe that is written normally shows its output at once.
 */
export class Arriving {
  /** By the recipe's qid.path, oldest first. */
  readonly #recipes = new Map<Path, Recipe>();
  /** The copied recipes, by their directory's qid.path. */
  readonly #copies = new Map<Path, Set<Path>>();
  /** By user, oldest burst first. */
  readonly #activities = new Map<string, Activity>();

  constructor(readonly now: () => number = () => performance.now()) {}

  /** A user made a file or directory that is no recipe. */
  made(user: string): void {
    this.#goOn(user).made++;
  }

  madeRecipe(path: Path, dir: Path, user: string): void {
    this.#sweep();
    this.#forget(path);
    const activity = this.#goOn(user);
    activity.made++;
    this.#recipes.set(path, { dir, activity, madeMs: this.now(), isCopy: false });
  }

  /** Somebody set the time of a file or directory. */
  dated(path: Path): void {
    if (this.#recipes.size === 0) return;
    for (const copy of this.#copies.get(path) ?? []) this.#forget(copy);
    const recipe = this.#recipes.get(path);
    if (!recipe || this.now() - recipe.madeMs >= QUIET_MS) return;
    this.#recipes.set(path, { ...recipe, isCopy: true });
    this.#copies.getOrInsert(recipe.dir, new Set()).add(path);
  }

  wrote(user: string): void {
    const activity = this.#activities.get(user);
    if (!activity) return;
    // A write does not revive a burst that has ended.
    if (this.#isOver(activity)) this.#activities.delete(user);
    else activity.wroteMs = this.now();
  }

  has(path: Path): boolean {
    if (this.#recipes.size === 0) return false;
    const recipe = this.#recipes.get(path);
    if (!recipe?.isCopy) return false;
    if (this.#waits(recipe)) return true;
    // An output that has appeared is not hidden again.
    this.#forget(path);
    return false;
  }

  #waits({ activity, madeMs }: Recipe): boolean {
    return this.now() - madeMs < WAIT_MS_MAX && !this.#isOver(activity);
  }

  #isOver({ wroteMs, made }: Activity): boolean {
    return this.now() - wroteMs >= (made > 1 ? QUIET_MS : ALONE_MS);
  }

  #goOn(user: string): Activity {
    const now = this.now();
    let activity = this.#activities.get(user);
    if (!activity || now - activity.wroteMs >= QUIET_MS) {
      this.#activities.delete(user);
      this.#activities.set(user, activity = { wroteMs: now, made: 0 });
      if (this.#activities.size > USERS_MAX) {
        this.#activities.delete(this.#activities.keys().next().value!);
      }
    }
    activity.wroteMs = now;
    return activity;
  }

  #forget(path: Path): void {
    const recipe = this.#recipes.get(path);
    if (!recipe) return;
    this.#recipes.delete(path);
    const copies = this.#copies.get(recipe.dir);
    copies?.delete(path);
    if (copies?.size === 0) this.#copies.delete(recipe.dir);
  }

  /** Forgets expired recipes, so that no memory is held while none are being copied. */
  #sweep(): void {
    for (const [path, recipe] of this.#recipes) {
      if (this.#waits(recipe) && this.#recipes.size < RECIPES_MAX) break;
      this.#forget(path);
    }
  }
}
