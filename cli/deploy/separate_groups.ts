/**
 * Splits the members into the groups that stay connected without the deploying node. `reached` has, for each deployed host, the
 * members that it reaches directly. The `others` were not asked, and are assumed to reach each other.
 */
export function separateGroups(
  reached: ReadonlyMap<string, readonly string[]>,
  others: readonly string[],
): string[][] {
  let groups = others.length > 0 ? [new Set(others)] : [];
  for (const [host, peers] of reached) {
    const linked = new Set([host, ...peers]);
    const touched = groups.filter((group) => !group.isDisjointFrom(linked));
    groups = groups.filter((group) => !touched.includes(group));
    groups.push(touched.reduce((all, group) => all.union(group), linked));
  }
  return groups.map((group) => [...group].sort()).sort();
}
