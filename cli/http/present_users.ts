import { hasUser, loadUsers } from "../../node/users/mod.ts";

/** The tokens or links without those of removed users. If the users cannot be read, none is hidden. */
export async function ofPresentUsers<T extends { readonly user?: string }>(
  home: string,
  all: T[],
): Promise<T[]> {
  if (all.every(({ user }) => user === undefined)) return all;
  const { Generations, readConfig } = await import("../../node/config/mod.ts");
  try {
    // A user whom only an unapplied edit has removed still has their rights.
    const generations = new Generations(home);
    const { current } = generations.index;
    const configs = [
      readConfig(home),
      ...current ? [readConfig(home, undefined, generations.fileOf(current))] : [],
    ];
    const tables = configs.map((config) => loadUsers(config));
    return all.filter(({ user }) => tables.some((users) => hasUser(users, user)));
  } catch {
    return all;
  }
}
