import { collect } from "../base/command_line/arguments.ts";
import type { Command } from "../base/command_line/command.ts";
import { versionsFolder } from "../../node/home/folder.ts";
import { exists, joinPath } from "../../os/mod.ts";
import { isLocked } from "../base/home_container.ts";
import { homeOf, homePath, USUAL_HOME } from "../base/home.ts";
import type { UpOptions } from "./up.ts";

export function define(command: Command): void {
  command
    .option("--home <dir>", `the node's data directory ${USUAL_HOME}`)
    .option(
      "--listen <address>",
      "another address to listen on, as 'tcp!127.0.0.1!5640,users=none'; can be given several times",
      collect,
      [],
    )
    .option(
      "--http <address>",
      "serve the web UI, the API and WebDAV there, such as 127.0.0.1:8090; can be given several times",
      collect,
      [],
    )
    .option("-d, --detach", "return when the node is ready, and leave it running until lux9 down")
    .option("--mount <dir>", "mount the tree on this folder while the node runs")
    .option("--in-process", "serve that mount in the node: faster, but it ends if the node crashes")
    .option("--allow-other", "let other users into that mount, as far as permission bits allow")
    .option("--demo", "add example files to /data")
    .option("--join <invitation>", "join a mesh first, with an invitation from lux9 invite")
    .option("--name <node>", "the name of this node in that mesh (default: the name of this machine)")
    .option("--remote-admin", "let the mesh's admins act as the owner of this node, by --addr 'mesh!NODE'")
    .details(`
Examples:
  lux9 up
  lux9 up --demo
  lux9 up --detach                                     logs to HOME/lux9.log
  lux9 up --mount ~/tree
  lux9 up --http 127.0.0.1:8090                        then: lux9 open
  lux9 up --join lux9aeakx…
  lux9 up --listen 'tcp!127.0.0.1!5640,users=none'     also by TCP, for guests
  lux9 up --listen 'unix!/tmp/a\\,b,users=trust'        also on this socket

A listener is ADDRESS[,users=owner|none|trust][,strict][,beyond-loopback].
In the path of a socket, write \\, for a comma.

Beyond loopback, --http needs one of these behind HOST:PORT:
  ,cert=FILE,key=FILE            your certificate
  ,acme=letsencrypt,name=HOST    a public one; accepts the authority's terms
  ,mesh-ca                       one from your own authority
  ,behind-proxy,name=HOST        a proxy encrypts`)
    .action(run);
}

/** A home that was updated names the version that runs it. The keeper for that loads nothing of a node. */
async function run(options: UpOptions): Promise<void> {
  if (isLocked(homePath(options.home))) {
    const { unlockForStart }: typeof import("./encryption/mod.ts") = await import(
      import.meta.resolve("./encryption/mod.ts")
    );
    await unlockForStart(homePath(options.home));
  }
  if (maySwitchToUnit(options)) {
    const { upByUnit }: typeof import("../init/start_unit.ts") = await import(
      import.meta.resolve("../init/start_unit.ts")
    );
    if (await upByUnit(homeOf(options.home))) return;
  }
  const hasVersions = exists(joinPath(versionsFolder(homeOf(options.home)), "state.json"));
  const up = async () => await (await import("./up.ts")).up(options);
  if (!hasVersions) return await up();
  const { keep, runKept }: typeof import("./keep.ts") = await import(import.meta.resolve("./keep.ts"));
  await (Deno.env.has("LUX9_KEEPER") ? runKept(homeOf(options.home), up) : keep(options));
}

/** A unit takes no flags, and a script that runs plain `lux9 up` expects the node as its child. */
function maySwitchToUnit({ home: _, detach, ...flags }: UpOptions): boolean {
  return (detach || Deno.stdout.isTerminal()) && Object.values(flags).flat().every((value) => !value) &&
    !Deno.env.has("LUX9_KEEPER") && !Deno.env.has("LUX9_DETACHED");
}
