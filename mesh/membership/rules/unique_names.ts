const NAME_LENGTH_MAX = 64;

/** Assigns the names in this order, as `NAME-2` and so on if one is taken. */
export function uniqueNames<K>(wishes: Iterable<readonly [of: K, name: string]>): Map<K, string> {
  const names = new Map<K, string>();
  const taken = new Set<string>();
  const last = new Map<string, number>();
  for (const [of, name] of wishes) {
    let unique = name;
    for (let i = last.get(name) ?? 2; taken.has(unique); i++) {
      const ending = `-${i}`;
      unique = name.slice(0, NAME_LENGTH_MAX - ending.length) + ending;
      last.set(name, i);
    }
    taken.add(unique);
    names.set(of, unique);
  }
  return names;
}

/** `name` if it is not taken, and otherwise the first free one of `NAME-2`, `NAME-3` and so on. */
export function freeName(name: string, taken: Iterable<string>): string {
  const wishes = [...new Set(taken), name];
  return uniqueNames(wishes.entries()).get(wishes.length - 1)!;
}
