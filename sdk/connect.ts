import { Client, Connection, Engine, NineError, Principals, reasonOf, Tree } from "../9p/mod.ts";
import { duplexPair } from "../lib/io/duplex_pair.ts";
import { OWNER } from "./files/mod.ts";
import type { Context, ServerModule } from "./server_module.ts";

/**
 * For tests: runs a server in this process, and returns a 9P client of it. It needs no node. Unless `context` names a state
 * folder, a server that asks for one gets a temporary one, which is removed when the client is disposed of.
 *
 * @example Test a server with options
 * ```ts
 * import assert from "node:assert/strict";
 * import { connect, type Context, files } from "lux9";
 *
 * const server = ({ options }: Context) => files({ city: `${options.city}\n` });
 *
 * await using tree = await connect(server, { options: { city: "Oslo" } });
 * assert.equal(await tree.readText("/city"), "Oslo\n");
 * await assert.rejects(tree.readText("/town"), { code: "ENOENT" });
 * ```
 */
export async function connect(
  server: ServerModule["default"],
  context: Partial<Context> = {},
): Promise<Tree> {
  await using made = new AsyncDisposableStack();
  let temporary: string | undefined;
  made.defer(() => temporary === undefined ? undefined : Deno.remove(temporary, { recursive: true }));
  const whole: Context = {
    name: "test",
    owner: { name: OWNER, group: OWNER },
    secrets: {},
    options: {},
    setTrouble() {},
    tree: () => Promise.reject(new NineError("ENOENT", "A test has no node: pass a `tree` to connect")),
    ...context,
    get stateFolder() {
      return context.stateFolder ?? (temporary ??= Deno.makeTempDirSync({ prefix: "lux9-state-" }));
    },
  };
  const engine = new Engine(typeof server === "function" ? await server(whole) : server, {
    principals: new Principals(),
  });
  const [near, far] = duplexPair();
  const user = { name: whole.owner.name, groups: new Set([whole.owner.group]), standing: "owner" } as const;
  const running = new Connection(engine, {
    address: "test",
    strict: false,
    identify: () => user,
    explain: reasonOf,
  }, far).run();
  made.defer(() => running);
  const tree = await Tree.attach(made.use(await Client.start(near)));
  const kept = made.move();
  return Object.assign(tree, { [Symbol.asyncDispose]: () => kept.disposeAsync() });
}
