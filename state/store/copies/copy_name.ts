/** A session's hello has no field for the choice of contents, so the name carries it. */
const ON_DEMAND = " (on demand)";

/** The name that an on-demand replica gives itself outside a mesh. */
export function onDemandName(name: string): string {
  return name + ON_DEMAND;
}

export function parseCopyName(stored: string | null): { name?: string; isOnDemand?: true } {
  if (stored === null) return {};
  if (!stored.endsWith(ON_DEMAND)) return { name: stored };
  return { name: stored.slice(0, -ON_DEMAND.length), isOnDemand: true };
}
