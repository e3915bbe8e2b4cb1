import { type DirectSession, directSession, type Principals } from "../9p/mod.ts";
import { pause } from "../lib/async/pause.ts";
import { startingConfig } from "../node/config/mod.ts";
import { prepareHome, takeHome } from "../node/home/mod.ts";
import type { DataSource } from "../node/mounts/mod.ts";
import { http } from "./http/service.ts";
import { listeners } from "./base/listeners/service.ts";
import { mounts } from "./mounts/service.ts";
import type { Launch } from "../node/service/declaration.ts";
import { buildTree, type TreeOptions } from "./tree.ts";
import { loadUsers } from "../node/users/mod.ts";
import { SERVICE_KEYS } from "./declared.ts";
import type { WaitingListener } from "../lib/io/own_address.ts";

export type NodeOptions = Launch & Pick<TreeOptions, "home" | "onRested" | "restMs">;

export interface RunningNode {
  /** Dial strings, the home's own socket first. */
  readonly addresses: readonly string[];
  /** Where it serves HTTP. */
  readonly urls: readonly string[];
  /** The listeners whose addresses the machine did not have at the start. */
  readonly waiting: readonly WaitingListener[];
  /** Why folders and imports could not be mounted at the start. */
  readonly absentMounts: readonly string[];
  /** The source of `/data`, unless lux9.yaml says so. */
  readonly data: DataSource | undefined;
  /** How many example files `demo` added. */
  readonly demoFiles: number;
  /** The numbers that users and groups have for its clients. */
  readonly principals: Principals;
  /** A session of the owner, for a client in this process. End it before `stop`. */
  directSession(): DirectSession;
  /** Finishes what is in flight, syncs, and leaves no socket behind. `hasSuccessor`: clients are to wait for another version. */
  stop(options?: { readonly hasSuccessor?: boolean }): Promise<void>;
}

/** How long a node waits for a command that holds its home: a script may ask for the status while the node starts. */
const COMMAND_MS = 8000;
const LOOK_MS = 50;

/** Starts a node: its home is locked, its tree built, and clients are served until `stop`. */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const { home, onRested, restMs } = options;
  prepareHome(home);
  let taken = await takeHome(home);
  for (let waitedMs = 0; taken.by === "command" && waitedMs < COMMAND_MS; waitedMs += LOOK_MS) {
    await pause(LOOK_MS);
    taken = await takeHome(home);
  }
  if (taken.by !== "nobody") throw taken.busy;
  const { lock } = taken;
  try {
    const config = startingConfig(home, SERVICE_KEYS);
    const users = loadUsers(config);
    const { services, close } = await buildTree({ home, config, users, launch: options, onRested, restMs });
    const { engine, addresses, demoFiles, expectSuccessor } = services.get(listeners);
    return {
      addresses: addresses(),
      urls: services.get(http).urls(),
      waiting: [...services.get(listeners).waiting(), ...services.get(http).waiting()],
      absentMounts: services.get(mounts).absences(),
      data: services.get(mounts).data,
      demoFiles,
      principals: users.principals,
      directSession: () => directSession(engine, users.owner),
      async stop({ hasSuccessor = false } = {}) {
        if (hasSuccessor) expectSuccessor();
        await close();
        lock.release();
      },
    };
  } catch (thrown) {
    lock.release();
    throw thrown;
  }
}
