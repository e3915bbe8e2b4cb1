import { Client, type Duplex, type FileServer, NineError, Tree } from "../../9p/mod.ts";
import type { BuiltInContext, Load, Report } from "../control/mod.ts";
import type { Context, ServerModule } from "../mod.ts";
import { notingPath, notingPaths } from "./tree_errors.ts";
import { errorReporter } from "./error_reporter.ts";
import { keepTemporaryFiles } from "../files/mod.ts";

export interface Loaded {
  readonly order: Load;
  readonly module: ServerModule;
}

const REQUIRED = ["attach", "qid", "name", "parent", "walk", "getattr"] as const;

/** Imports the server's module. */
export async function loadModule(order: Load): Promise<Loaded> {
  // Code that may call native functions is not held by any other permission.
  if (!order.keepsFfi && !order.allowsAll) Deno.permissions.revokeSync({ name: "ffi" });
  // The kernel refuses to list them. Packages ask in passing, as by `process.report` when they choose a native addon.
  if (!order.keepsFfi) Deno.networkInterfaces = () => [];
  const module: ServerModule = await import(order.module);
  if (typeof module.default !== "function") checkServer(module.default, "The module's default export");
  return { order, module };
}

/** Calls the module's default export, if that is a function. */
export async function makeServer(
  { order, module }: Loaded,
  treeStream: Duplex,
  send: (report: Report) => void,
): Promise<FileServer> {
  const server = typeof module.default !== "function" ? module.default : checkServer(
    await module.default(contextOf(order, treeStream, send)),
    "The result of the module's default function",
  );
  keepTemporaryFiles(server, order.stateFolder);
  return server;
}

function checkServer(server: FileServer | undefined, subject: string): FileServer {
  const missing = REQUIRED.filter((name) => typeof server?.[name] !== "function");
  if (missing.length === 0) return server!;
  throw new NineError(
    "EINVAL",
    `${subject} ${
      server === undefined ? "is missing" : `is no file server, as it lacks ${missing.join(", ")}`
    }: ` +
      "write `export default files({ … })`, or export a FileServer or a function that returns one",
  );
}

function contextOf(
  { name, stateFolder, owner, secrets, options }: Load,
  treeStream: Duplex,
  send: (report: Report) => void,
): Context & BuiltInContext {
  let tree: Promise<Tree> | undefined;
  async function connect(): Promise<Tree> {
    const client = await Client.start(treeStream);
    client.askForReasons();
    return notingPaths(await notingPath("/", Tree.attach(client, { uname: `srv:${name}` })));
  }
  return {
    name,
    stateFolder,
    owner,
    secrets,
    options,
    setTrouble: errorReporter(send),
    setNotice: errorReporter(send, "notice"),
    reportChange: (name, event) => send({ kind: "changed", name, event }),
    tree: () => tree ??= connect(),
  };
}
