/** `bench-mount --9pfuse`: small files through 9pfuse, on Lux9 and on a plain 9P2000 server in memory, in turn. */
import { mustRun, which } from "../../interop/command.ts";
import { type Rig, sh } from "../../interop/fuse/rig.ts";
import { mountFuse, ninepfuseMissing } from "../../interop/ninepfuse.ts";
import { until } from "../../support/slowness.ts";
import { statIfThere } from "../../../os/mod.ts";

export interface Subject {
  readonly name: string;
  readonly folder: string;
  /** The processes of the server. */
  readonly pids: number[];
}

const BUILD_MS_MAX = 240_000;

/** Mounts both servers with the same plain 9pfuse command, until the stack is disposed of. The plain server comes first. */
export async function ninepfuseSubjects(rig: Rig, stack: AsyncDisposableStack): Promise<Subject[]> {
  const missing = ninepfuseMissing() ?? (which("go") ? undefined : "needs Go");
  if (missing) throw new Error(`--9pfuse ${missing}`);
  const program = `${rig.folder}/memory_server`;
  await mustRun("go", ["build", "-o", program, "."], {
    cwd: `${import.meta.dirname}/memory_server`,
    timeoutMs: BUILD_MS_MAX,
  });
  const socket = `${rig.folder}/memory.sock`;
  const server = stack.use(new Deno.Command(program, { args: [socket], stdout: "null" }).spawn());
  await until("the plain server listens", () => statIfThere(socket) !== undefined);
  const plain = stack.use(await mountFuse(`unix!${socket}`)).directory;
  const ours = stack.use(await mountFuse(rig.address)).directory;
  // The same depth everywhere, since 9pfuse looks up each name of a path.
  await sh('mkdir -p "$1/plain/in" "$2/volume/in" "$2/host/in"', plain, ours);
  return [
    { name: "plain server", folder: `${plain}/plain/in`, pids: [server.pid] },
    { name: "volume", folder: `${ours}/volume/in`, pids: [rig.node.pid] },
    { name: "host folder", folder: `${ours}/host/in`, pids: [rig.node.pid] },
  ];
}
