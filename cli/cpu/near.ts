import { z } from "zod";
import { namesOf, NineError, pathOf, type Tree } from "../../9p/mod.ts";
import { isWithin } from "../../os/mod.ts";
import { whyUnconnected } from "../mesh/why_unconnected.ts";
import { visible } from "../base/output.ts";
import { meshStatusOf } from "./explain.ts";
import type { Target } from "./remote_job.ts";
import type { MeshStatus } from "../../services/mesh/mod.ts";

/** A holder that does not tell its load in this time is passed over. */
const ANSWER_MS_MAX = 5000;
const STATUS_BYTES_MAX = 1024 * 1024;

const LOAD = z.object({ cores: z.number().min(1), load: z.number().min(0), running: z.number().min(0) });
type Load = z.infer<typeof LOAD>;

/** The nodes that hold a path of the tree and run programs for this one, the least busy first. */
export async function nodesNear(tree: Tree, given: string): Promise<Target[]> {
  const mesh = await meshStatusOf(tree);
  const path = pathOf(namesOf(given));
  const holders = holdersOf(mesh, path);
  const asked = await Promise.all(holders.map(async (target) => {
    const cpu = target.node === mesh.node ? "/cpu" : `/n/${target.node}/cpu`;
    const load = await tree.readText(
      `${cpu}/status.json`,
      STATUS_BYTES_MAX,
      AbortSignal.timeout(ANSWER_MS_MAX),
    )
      .then((text) => LOAD.parse(JSON.parse(text))).catch(() => undefined);
    return load ? [{ target, busy: busyness(load) }] : [];
  }));
  const willing = asked.flat().sort((a, b) => a.busy - b.busy);
  if (willing.length > 0) return willing.map(({ target }) => target);
  const names = holders.map(({ node }) => node).join(", ") || "none";
  throw new NineError(
    "EHOSTUNREACH",
    whyUnconnected(mesh) ?? visible(
      `No node that holds ${path} (${names}) is there and runs programs for ${mesh.node}. ` +
        `On one of them: lux9 mesh allow ${mesh.node} --cpu`,
    ),
  );
}

/** The load average lags by a minute, so the jobs count too: a burst of them is spread. */
function busyness({ cores, load, running }: Load): number {
  return (load + running) / cores;
}

/** A path is held by the nodes with all contents of its shared volume, or by the node below whose `/n/NODE` it is. */
function holdersOf(
  { node: self, volumes, state }: Pick<MeshStatus, "node" | "volumes" | "state">,
  path: string,
): Target[] {
  const [top, node, ...rest] = namesOf(path);
  if (top === "n" && node !== undefined) return [{ node, data: { path: pathOf(rest), target: path } }];
  const [found] = volumes
    .flatMap((shared) => (shared.here?.at ?? [`/vol/${shared.name}`]).map((at) => ({ shared, at })))
    .filter(({ at }) => isWithin(path, at)).sort((a, b) => b.at.length - a.at.length);
  if (found === undefined) {
    throw new NineError(
      "ENOENT",
      whyUnconnected({ state }) ??
        `${
          visible(path)
        } is neither in a shared volume nor below /n/NODE: lux9 mesh status lists the volumes`,
    );
  }
  const { shared: { volume, holders, here, access }, at } = found;
  const data = { volume, path: path.slice(at.length) || "/", target: path, readOnly: access !== "write" };
  const holdsAll = (node: string) => {
    const copy = node === self ? here : here?.copies.find((one) => one.node === node);
    return copy?.contents !== "on-demand" && copy?.state !== "arriving";
  };
  const whole = holders.filter(holdsAll);
  return whole.map((node) => node === self ? { node, ownPath: path } : { node, data });
}
