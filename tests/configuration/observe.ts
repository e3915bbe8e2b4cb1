import { errnoName, errnoOf, Tree } from "../../9p/mod.ts";
import { ask } from "../../cli/policies/ask.ts";
import { socketOf } from "../../node/home/mod.ts";
import { processClaim } from "../../node/users/mod.ts";
import { PLACES } from "./random_config.ts";

export function dial(home: string, path = socketOf(home)): Promise<Tree> {
  return Tree.dial({ net: "unix", path }, processClaim());
}

/** Everything that a client can see of a node's configuration, in a form that is the same for two homes. */
export async function observe(home: string): Promise<Record<string, unknown>> {
  await using tree = await dial(home);
  const json = async (path: string) =>
    JSON.parse(new TextDecoder().decode(await tree.readFile(path)).replaceAll(home, "HOME"));
  const names = (path: string) =>
    Array.fromAsync(tree.list(path), ({ name }) => name).then((all) => all.sort(), failure);
  const seen: Record<string, unknown> = {};

  const volumes: { name: string; at: string[]; retention: unknown; local: unknown }[] = await json(
    "/volumes.json",
  );
  seen.volumes = volumes.map(({ name, at, retention, local }) => ({ name, at: at.sort(), retention, local }));
  for (const { path, members } of await json("/ns.json")) seen[`mount ${path}`] = members;
  for (const path of ["/", "/vol", "/snap", "/srv", "/dev", "/c", ...PLACES]) {
    seen[`ls ${path}`] = await names(path);
  }
  seen.servers = (await json("/proc.json")).filter(({ kind }: { kind: string }) => kind === "process").map((
    { name, at, state }: Record<string, string>,
    // A driver may still be starting.
  ) => name.startsWith("dev-") ? name : [at, state]);
  const { listen, http = [] } = await json("/status.json");
  Object.assign(seen, { listen: listen.sort(), http: http.length });
  for (const name of ["s0", "s1"]) {
    seen[name] = await dial(home, `${home}/${name}`).then(async (other) => {
      await using _ = other;
      return await other.readFile("/configuration/running.yaml").then(() => "owner", failure);
    }, () => "closed");
  }
  for (const holder of [...volumes.map(({ name }) => `volumes/${name}`), "users/none"]) {
    for (const unit of ["bytes", "files"]) {
      seen[`quota ${holder} ${unit}`] = (await json(`/quota/${holder}/${unit}.json`)).limit;
    }
  }
  for (const file of ["priority", "requests", "bandwidth", "compute"]) {
    const { priority, limit } = await json(`/quota/users/none/${file}.json`);
    seen[`quota of none ${file}`] = priority ?? limit;
  }
  for (const path of ["/a", "/data"]) {
    for (const may of ["read", "write"]) {
      seen[`beta may ${may} ${path}`] = await ask({ explain: { who: "node:beta", may, path } }, { home });
    }
  }
  // 9P2000.L sets owners by number, and 9P2000 shows them by name.
  await using classic = await Tree.dial(`unix!${socketOf(home)}`, {
    ...processClaim(),
    dialects: ["9P2000"],
  });
  for (const id of [4000, 4001]) {
    await tree.writeFile("/memory/owned", new Uint8Array());
    await tree.setattr("/memory/owned", { uid: `uid:${id}`, gid: `gid:${id}` });
    const { uid, gid } = await classic.stat("/memory/owned");
    seen[`names of ${id}`] = [uid, gid];
  }
  seen.links = (await json("/links.json")).map(({ file, source, trusted }: Record<string, unknown>) =>
    [file, source, trusted].join()
  ).sort();
  seen.folders = await json("/folders.json");
  seen.isAudited = await isAudited(tree);
  return seen;
}

/** Whether the audit log records a change that the owner makes now. */
async function isAudited(tree: Tree): Promise<boolean> {
  const path = `/memory/${crypto.randomUUID()}`;
  await tree.mkdir(path);
  return new TextDecoder().decode(await tree.readFile("/log/audit")).includes(path);
}

function failure(thrown: unknown): string {
  return errnoName(errnoOf(thrown));
}
