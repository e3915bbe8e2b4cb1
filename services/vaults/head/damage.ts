/** The objects of a vault that were found missing or changed, by name. */
export type Damage = ReadonlyMap<string, "missing" | "changed">;

/** A sentence about the damage; undefined if there is none. */
export function damageText(damage: Damage): string | undefined {
  const counts = Map.groupBy(damage.values(), (kind) => kind);
  const parts = Array.from(
    counts,
    ([kind, { length }]) => `${length} ${length === 1 ? "object is" : "objects are"} ${kind}`,
  );
  return parts.length === 0 ? undefined : `In the vault, ${parts.join(" and ")}`;
}
