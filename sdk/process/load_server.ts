import { Client, type FileServer, NineError, Tree } from "../../9p/mod.ts";
import { DescriptorStream } from "../../lib/descriptor_stream.ts";
import { FD, type Load } from "../control/mod.ts";
import type { Context, ServerModule } from "../mod.ts";

export interface Loaded {
  readonly order: Load;
  readonly module: ServerModule;
  readonly server: FileServer;
}

const REQUIRED = ["attach", "qid", "name", "parent", "walk", "getattr"] as const;

/** Imports the server's module, and makes its file server. */
export async function loadServer(order: Load): Promise<Loaded> {
  // Code that may call native functions is not held by any other permission.
  if (!order.keepsFfi) Deno.permissions.revokeSync({ name: "ffi" });
  const module: ServerModule = await import(order.module);
  const server = typeof module.default === "function"
    ? await module.default(contextOf(order))
    : module.default;
  const missing = REQUIRED.filter((name) => typeof server?.[name] !== "function");
  if (missing.length > 0) {
    const fault = server === undefined
      ? "gives no file server"
      : `gives an object without ${missing.join(", ")}`;
    throw new NineError(
      "EINVAL",
      `The module ${fault}: write \`export default files({ … })\`, or export a FileServer or a function that returns one`,
    );
  }
  return { order, module, server };
}

function contextOf({ name, stateFolder, owner, secrets, options }: Load): Context {
  let tree: Promise<Tree> | undefined;
  const connect = async () =>
    Tree.attach(await Client.start(new DescriptorStream(FD.tree)), { uname: `srv:${name}` });
  return { name, stateFolder, owner, secrets, options, tree: () => tree ??= connect() };
}
