import { plainAttr, S } from "../../9p/mod.ts";
import { mountDefault } from "../mounts/mod.ts";
import { openedOnDemand } from "./opened_on_demand.ts";
import type { Server, ServiceContext } from "./declaration.ts";

/** Mounts a folder at `/NAME` that is loaded when it is first used, for as long as `lux9.yaml` puts nothing there. */
export async function mountOnDemand(
  { namespace, owned, call, paths }: ServiceContext,
  name: string,
  mode: number,
  load: () => Promise<Server>,
): Promise<void> {
  const server = openedOnDemand(load, {
    path: 1,
    attr: (qid) => plainAttr(qid, S.IFDIR | mode, owned.uid, owned.gid),
  });
  paths.defaults.set(name, server);
  if (!await mountDefault(namespace, name, server, call)) paths.setTaken([...paths.taken, name]);
}
