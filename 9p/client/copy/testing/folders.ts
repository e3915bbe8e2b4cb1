import { Namespace } from "../../../../namespace/mod.ts";
import { host } from "../../../../servers/host/mod.ts";
import { mem } from "../../../../servers/mem/mod.ts";
import { Principals } from "../../../principal.ts";
import type { FileServer, RequestContext } from "../../../server/file_server.ts";
import { serverSide } from "../server_side.ts";
import type { CopySide } from "../side.ts";

const owner: RequestContext = {
  user: { name: "uid:0", groups: new Set(["gid:0"]), standing: "owner" },
  signal: new AbortController().signal,
};

/** For tests: a folder `top` with `sub` in it, served at /top and /sub as two folders, and once more by a bind; /mem beside them. */
export interface Folders extends AsyncDisposable {
  readonly folder: string;
  readonly side: CopySide;
  readonly ns: Namespace;
  at(path: string): { side: CopySide; path: string };
  text(path: string): string;
}

export async function folders(): Promise<Folders> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-copy-" });
  await Deno.mkdir(`${folder}/sub`);
  const ns = new Namespace({ uid: "uid:0", gid: "gid:0" });
  const servers = [folder, `${folder}/sub`].map((one) => host(one, { principals: new Principals() }));
  await ns.mount(servers[0] as FileServer<object>, "/top", owner, { label: "top" });
  await ns.mount(servers[1] as FileServer<object>, "/sub", owner, { label: "sub" });
  await ns.mount(mem() as FileServer<object>, "/mem", owner, { label: "mem" });
  await ns.bind("/top", "/bound", owner, { label: "/top" });
  const side = serverSide(ns.server as FileServer<object>, owner);
  return {
    folder,
    side,
    ns,
    at: (path) => ({ side, path }),
    text: (path) => Deno.readTextFileSync(`${folder}/${path}`),
    async [Symbol.asyncDispose]() {
      for (const server of servers) server[Symbol.dispose]();
      await Deno.remove(folder, { recursive: true });
    },
  };
}

/** The same side of a server that does not say which file is which. */
export function withoutIdentities(side: CopySide): CopySide {
  return { ...side, identity: () => Promise.resolve(undefined), async *identitiesAbove() {} };
}
