/** Serves a server's module on a unix socket, without a node and without confinement: `standalone.ts MODULE SOCKET`. */
import { Connection, Engine, Principals } from "../../../sdk/mod.ts";

const [module, path] = Deno.args;
const engine = new Engine((await import(module)).default({}), { principals: new Principals() });
const user = { name: "owner", groups: new Set<string>(), standing: "owner" } as const;
await Deno.remove(path).catch(() => {});
for await (const duplex of Deno.listen({ transport: "unix", path })) {
  void new Connection(engine, { address: path, strict: false, identify: () => user }, duplex).run();
}
