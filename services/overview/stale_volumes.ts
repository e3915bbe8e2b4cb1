import type { MeshStatus } from "../mesh/mod.ts";

/** One sentence for each shared volume that may lack changes of another node. `lastHolder` limits that to one node. */
export function staleVolumes(
  { volumes }: Pick<MeshStatus, "volumes">,
  lastHolder: string | undefined,
): string[] {
  return volumes.flatMap(({ name, here }) => {
    if (here === undefined) return [];
    if (here.isPaused || here.state === "arriving") {
      return [`The volume ${name} is ${here.isPaused ? "paused" : "arriving"} and may lack changes`];
    }
    const ahead = here.copies.filter(({ node, state, behind = 0, unsent, isPaused, wasComplete }) => {
      if (lastHolder !== undefined && node !== lastHolder) return false;
      if (behind < 0 || unsent?.files || isPaused || here.gaps?.some((gap) => gap.node === node)) return true;
      // A laptop that left in good order must not make cron mail a warning at every run.
      if (state === "away") return node === lastHolder || !wasComplete;
      return state === "failed" || state === "unchecked";
    });
    if (ahead.length === 0) return [];
    return [`The volume ${name} may lack changes of ${ahead.map(({ node }) => node).join(", ")}`];
  });
}
