import {
  BORROW_VARIABLE,
  borrowKeysIn,
  BORROWS_MOUNT_PATH,
  type MountAnswer,
  type MountQuestion,
} from "../../9p/client_only.ts";
import { namesOf, O } from "../../9p/mod.ts";
import { type FileSystem, walkPath } from "./file_system.ts";
import { linesOf } from "./follow.ts";
import { Opcode } from "./kernel/abi.ts";
import { type Request, UNINTERRUPTED } from "./kernel/request.ts";

const ANCESTORS_MAX = 64;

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
      for await (const lines of linesOf(server, node, handle)) {
        for (const line of lines) this.#answer(JSON.parse(line), handle).then(send).catch(() => {});
      }
    } finally {
      await server.close(node, handle, UNINTERRUPTED);
    }
  }

  /**
   * The kernel locks a directory while it lists it or changes a name in it, and a file or its pages while it reads or writes
   * them. So only an open may wait, and a write where the holder only reads.
   */
  async #answer({ tag, isExclusive }: MountQuestion, handle: unknown): Promise<MountAnswer> {
    const { opcode, pid = 0 } = this.requestOf(this.fs.server.signalOf?.(tag, handle))?.header ?? {};
    const waits = opcode === Opcode.OPEN || opcode === Opcode.WRITE && !isExclusive;
    return { tag, keys: await keysOf(pid), waits };
  }
}

/** From the environment of the program, or of its nearest ancestor that has some: `env -i` and sudo(8) drop the variable. */
async function keysOf(pid: number): Promise<string[]> {
  // Never synchronously: a program that faults on a page of this mount keeps its environment locked.
  const read = (name: string) => Deno.readTextFile(`/proc/${pid}/${name}`).catch(() => "");
  for (let depth = 0; pid > 0 && depth < ANCESTORS_MAX; depth++) {
    const entry = (await read("environ")).split("\0").find((one) => one.startsWith(`${BORROW_VARIABLE}=`));
    if (entry) return borrowKeysIn(entry.slice(BORROW_VARIABLE.length + 1));
    pid = Number(/^PPid:\s*(\d+)$/m.exec(await read("status"))?.[1]);
  }
  return [];
}
