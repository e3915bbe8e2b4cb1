import {
  BORROW_VARIABLE,
  borrowKeysIn,
  BORROWS_MOUNT_PATH,
  type MountAnswer,
  type MountQuestion,
} from "../../9p/client_only.ts";
import { namesOf, O } from "../../9p/mod.ts";
import { linesOf } from "../../9p/watches/mod.ts";
import { type FileSystem, walkPath } from "./file_system.ts";
import type { Inode } from "./inodes.ts";
import { Opcode } from "./kernel/abi.ts";
import { type Request, UNINTERRUPTED } from "./kernel/request.ts";

const ANCESTORS_MAX = 64;
/** How often a waiting write looks whether the holder is stuck behind it. */
const LOOK_MS = 500;

/** All programs share the mount's session. While files are borrowed, this tells the node which requests are a holder's. */
export class Borrowers {
  #isAnnounced = false;

  /** `requestOf` finds the kernel's request that has a signal. */
  constructor(
    readonly fs: FileSystem,
    readonly requestOf: (signal: AbortSignal | undefined) => Request | undefined,
  ) {}

  /** Call it when the node says that something is borrowed. Never throws. */
  async announced(): Promise<void> {
    const { fs } = this;
    this.#isAnnounced = true;
    if (fs.isBorrowed) return;
    fs.isBorrowed = true;
    while (this.#isAnnounced) {
      this.#isAnnounced = false;
      // After a lost connection the node announces its borrows again.
      await this.#answerAll().catch(() => {});
    }
    fs.isBorrowed = false;
  }

  async #answerAll(): Promise<void> {
    const { server } = this.fs;
    const node = await walkPath(server, namesOf(BORROWS_MOUNT_PATH));
    const handle = await server.open(node, O.RDWR, UNINTERRUPTED);
    const send = (answer: MountAnswer) =>
      server.write(node, handle, 0, new TextEncoder().encode(`${JSON.stringify(answer)}\n`), UNINTERRUPTED);
    try {
      for await (const lines of linesOf(server, node, handle, UNINTERRUPTED)) {
        for (const line of lines) this.#answer(JSON.parse(line), handle, send).catch(() => {});
      }
    } finally {
      await server.close(node, handle, UNINTERRUPTED);
    }
  }

  /**
   * The kernel locks a directory while it lists it or changes a name in it, and a file or its pages while it reads or writes
   * them. So only an open may wait, and a write where the holder only reads.
   */
  async #answer(
    { tag, isExclusive }: MountQuestion,
    handle: unknown,
    send: (answer: MountAnswer) => unknown,
  ): Promise<void> {
    const { server, inodes, device: { poller } } = this.fs;
    const find = () => this.requestOf(server.signalOf?.(tag, handle));
    const request = find();
    const { opcode, nodeid = 0, pid = 0 } = request?.header ?? {};
    const isWaitingWrite = opcode === Opcode.WRITE && !isExclusive;
    poller.elsewhere++;
    const keys = await keysOf(pid).finally(() => poller.elsewhere--);
    await send({ tag, keys, waits: opcode === Opcode.OPEN || isWaitingWrite });
    while (isWaitingWrite && find() === request) {
      await new Promise((wake) => Deno.unrefTimer(+setTimeout(wake, LOOK_MS)));
      if (find() === request && await isHolderStuck(inodes.get(nodeid)) && find() === request) {
        await send({ tag, keys, waits: false });
        return;
      }
    }
  }
}

/**
 * Whether a holder waits for the lock of a file that is being written. Linux takes it for lseek(2), and for a read of a page
 * that the write has locked. The daemon gets no request then, so it looks for an idle reader in uninterruptible sleep.
 */
async function isHolderStuck({ opens }: Inode): Promise<boolean> {
  for (const { reader } of opens) {
    if (!reader) continue;
    const { pid, hasRead } = reader;
    reader.hasRead = false;
    if (hasRead || (await keysOf(pid)).length === 0) continue;
    for (const { name } of await Array.fromAsync(Deno.readDir(`/proc/${pid}/task`)).catch(() => [])) {
      if (/^State:\s*D/m.test(await readProc(pid, `task/${name}/status`))) return true;
    }
  }
  return false;
}

/** Never synchronously: a program that faults on a page of this mount keeps its environment locked. */
function readProc(pid: number, name: string): Promise<string> {
  return Deno.readTextFile(`/proc/${pid}/${name}`).catch(() => "");
}

/** From the environment of the program, or of its nearest ancestor that has some: `env -i` and sudo(8) drop the variable. */
async function keysOf(pid: number): Promise<string[]> {
  for (let depth = 0; pid > 0 && depth < ANCESTORS_MAX; depth++) {
    const entry = (await readProc(pid, "environ")).split("\0").find((one) =>
      one.startsWith(`${BORROW_VARIABLE}=`)
    );
    if (entry) return borrowKeysIn(entry.slice(BORROW_VARIABLE.length + 1));
    pid = Number(/^PPid:\s*(\d+)$/m.exec(await readProc(pid, "status"))?.[1]);
  }
  return [];
}
