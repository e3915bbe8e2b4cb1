/**
 * The node's part in `server export` and `server import`. The command packs or unpacks a folder below `servers/NAME/transfer`,
 * which has the state folder as `state`, the result of the module's `save` as `memory`, and `server.json`.
 */
import { Buffer } from "node:buffer";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf, replaceFile, syncFile } from "../../os/mod.ts";
import { DATA_BYTES_MAX, SAVED_BYTES_MAX } from "../../sdk/control/mod.ts";
import type { HostedServers } from "./hosted_servers.ts";
import type { HostedServer } from "./server.ts";
import { foldersOf } from "./server_home.ts";
import { copyFolder, prepare, save, type Saved } from "./swap/mod.ts";

const MANIFEST = z.object({ format: z.literal(1), kind: z.enum(["kv", "queue", "module", "program"]) });
const MANIFEST_BYTES_MAX = 4096;
const SAVE_MS = 10_000;

/** Obeys `export`, `import` and their `check-` forms. `id` names the command's folder in `transfer`. */
export async function transferState(
  servers: HostedServers,
  verb: string,
  name: string,
  id: string,
): Promise<object> {
  const server = servers.required(name);
  const { home, config } = servers.node;
  if (!config.servers?.[name]) {
    throw new NineError(
      "EINVAL",
      `${name} serves a mount or device of lux9.yaml, and has no state of its own`,
    );
  }
  if (server.entry.builtin === "documents") {
    throw new NineError(
      "EINVAL",
      `${name} keeps its documents in ${server.entry.options?.store}: back up that volume with lux9 vault`,
    );
  }
  const { top, state } = foldersOf(home, name);
  const transfer = join(top, "transfer");
  if (verb === "check-export") return { transfer, home, grantedFolders: server.entry.grants?.write ?? [] };
  if (!/^\w{1,64}$/.test(id)) {
    throw new NineError("EINVAL", `Write ${verb} NAME ID, where ID is a folder in ${transfer}`);
  }
  const folder = join(transfer, id);
  const saved = verb === "export" ? undefined : await readExport(server, folder);
  if (verb === "check-import") return {};
  await Deno.mkdir(state, { recursive: true, mode: 0o700 });
  if (verb === "export") return { pauseMs: await exportState(server, state, folder) };
  const previous = join(top, `before-import-${new Date().toISOString().replace(/[-:]/g, "")}`);
  await importState(server, saved, { state, next: join(folder, "state"), previous });
  return { previous };
}

/** Copies the state while no process has it open: in the middle of a swap, so that clients only wait. Returns that pause. */
async function exportState(server: HostedServer, state: string, folder: string): Promise<number | null> {
  const { name, swaps, child } = server;
  let isCopied = false;
  async function copy(saved: Saved | undefined, signal?: AbortSignal): Promise<void> {
    await Deno.mkdir(join(folder, "state"), { mode: 0o700 });
    await copyFolder(state, join(folder, "state"), signal);
    await describe(server, saved, folder);
    isCopied = true;
  }
  if (server.isServing) {
    await requireState(server, state);
    const { pauseMs } = await swaps.swap(() => swaps.code, { probationSeconds: 0, whileStopped: copy }).catch(
      (thrown) => {
        // Stopping the server would not help. A failed swap may have its cause only in its text.
        if (errnoOf(thrown) === Errno.ENOSPC || /no space left|disk is full/i.test(reasonOf(thrown))) {
          throw new NineError("ENOSPC", reasonOf(thrown));
        }
        const advice =
          `To export only its state folder, without a time limit, run lux9 server stop ${name} first`;
        throw new NineError(errnoOf(thrown), `An export needs a swap. ${reasonOf(thrown)}. ${advice}`);
      },
    );
    if (isCopied) return pauseMs;
  } else {
    const { phase } = child.state;
    if (phase.name === "stopped" || phase.name === "resting") await copy(swaps.idleState);
    if (isCopied && child.state.phase === phase) return null;
  }
  throw new NineError(
    "EBUSY",
    `The server ${name} is starting or has just ended: try again, or run lux9 server stop ${name} first`,
  );
}

/** Refuses a server that keeps everything in memory and saves nothing: the swap would lose that, for an empty archive. */
async function requireState({ name, entry, instance }: HostedServer, state: string): Promise<void> {
  for await (const _ of Deno.readDir(state)) return;
  await prepare(instance!);
  const { pieces, hasStop } = await save(instance!, AbortSignal.timeout(SAVE_MS));
  if (pieces.length > 0 || hasStop && !entry.exec) return;
  throw new NineError(
    "ENODATA",
    `The server ${name} has no state to export: its state folder is empty, and no save function returns anything`,
  );
}

/** Restarts the server with the folder `next`. Its old state moves to `previous`, or comes back if the server does not start. */
async function importState(
  server: HostedServer,
  saved: Saved | undefined,
  { state, next, previous }: Record<"state" | "next" | "previous", string>,
): Promise<void> {
  const { name, swaps, child, instance } = server;
  const wasStopped = child.state.phase.name === "stopped";
  const kept = join(previous, "state");
  let old = swaps.idleState;
  if (server.isServing) {
    old = await prepare(instance!).then(() => save(instance!, AbortSignal.timeout(SAVE_MS))).catch(
      (thrown) => {
        throw new NineError(
          "EIO",
          `The present state of ${name} cannot be kept (${
            reasonOf(thrown)
          }): run lux9 server stop ${name} first`,
        );
      },
    );
  }
  await describe(server, old, previous);
  let isReplaced = false;
  try {
    await replaceFolder(server, state, next, kept);
    isReplaced = true;
    await Promise.all([previous, join(state, "..")].map(syncFile));
    await startWith(server, saved);
  } catch (thrown) {
    if (isReplaced) await replaceFolder(server, state, kept, join(previous, "refused"));
    await rm(previous, { recursive: true });
    // If the old state does not start either, the status says so.
    if (!wasStopped) await startWith(server, old).catch(() => {});
    throw new NineError(
      errnoOf(thrown),
      `${reasonOf(thrown)}. Nothing was imported, and it has its old state again`,
    );
  }
}

async function replaceFolder(
  { name, child }: HostedServer,
  state: string,
  next: string,
  aside: string,
): Promise<void> {
  child.send("stop");
  await child.stopped();
  if (child.state.phase.name !== "stopped") {
    throw new NineError("EBUSY", `The server ${name} was started during the import`);
  }
  // Synchronous, so that no start comes between the two.
  Deno.renameSync(state, aside);
  try {
    Deno.renameSync(next, state);
  } catch (thrown) {
    Deno.renameSync(aside, state);
    throw thrown;
  }
}

async function startWith(server: HostedServer, saved: Saved | undefined): Promise<void> {
  server.swaps.idleState = saved?.pieces.length ? saved : undefined;
  server.handover.renumber();
  server.restart();
  await server.whenServing(undefined, 1);
}

/** Writes the files beside `state`. */
async function describe(server: HostedServer, saved: Saved | undefined, folder: string): Promise<void> {
  // A built-in server saves only what belongs to its open files.
  if (saved?.pieces.length && !server.entry.builtin) {
    await replaceFile(join(folder, "memory"), Buffer.concat(saved.pieces));
  }
  await replaceFile(join(folder, "server.json"), `${JSON.stringify({ format: 1, kind: kindOf(server) })}\n`);
}

/** Checks that the server can take an unpacked export now, and returns its state in memory. */
async function readExport(server: HostedServer, folder: string): Promise<Saved | undefined> {
  const { name, swaps } = server;
  const text = new TextDecoder().decode(await readBounded(join(folder, "server.json"), MANIFEST_BYTES_MAX));
  const { kind } = await Promise.try(() => MANIFEST.parse(JSON.parse(text))).catch(() => {
    throw new NineError(
      "EINVAL",
      "The archive is incomplete, or does not come from this version's lux9 server export",
    );
  });
  if (kind !== kindOf(server)) {
    throw new NineError(
      "EINVAL",
      `The archive has the state of a ${kind}, and ${name} is a ${kindOf(server)}`,
    );
  }
  // A failed start would be blamed on the new code, and the swap's copy of the state could come back.
  if (swaps.isSwapping || swaps.status.probationSeconds) {
    throw new NineError(
      "EBUSY",
      `The server ${name} is being swapped or is on probation: try again afterwards`,
    );
  }
  const memory = await readBounded(join(folder, "memory"), SAVED_BYTES_MAX);
  if (!memory) return undefined;
  const pieces = [];
  for (let at = 0; at < memory.length; at += DATA_BYTES_MAX) {
    pieces.push(memory.subarray(at, at + DATA_BYTES_MAX));
  }
  return { pieces, hasHandles: false, hasStop: false };
}

async function readBounded(path: string, bytesMax: number): Promise<Uint8Array | undefined> {
  const info = await ignoreErrno(["ENOENT"], Deno.lstat(path));
  if (!info) return undefined;
  if (info.isFile && info.size <= bytesMax) return await Deno.readFile(path);
  throw new NineError("EINVAL", `${path} must be a file of at most ${bytesMax} bytes`);
}

function kindOf({ entry }: HostedServer): string {
  return entry.builtin ?? (entry.module ? "module" : "program");
}
