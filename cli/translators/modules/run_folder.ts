import { join } from "node:path";

/** Earlier versions left folders without a lock. These are removed at this age, ms. */
const UNLOCKED_AGE_MS = 24 * 3_600_000;

/**
 * A temporary folder for this process, removed on disposal. Folders of killed processes are removed too: each owner holds
 * a lock, which the kernel releases at its death and which, unlike a pid, is valid across containers. The folder is in the
 * home, because /tmp is often in memory.
 */
export async function runFolder(home: string): Promise<{ readonly path: string } & AsyncDisposable> {
  const folder = join(home, "cache", "runs");
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  for await (const { name } of Deno.readDir(folder)) await removeIfLeft(join(folder, name), /^\d/.test(name));
  while (true) {
    const path = await Deno.makeTempDir({ dir: folder, prefix: "run-" });
    const lock = await lockIfThere(path);
    // Another process may have removed the folder as abandoned before it was locked.
    if (lock === undefined) continue;
    return {
      path,
      async [Symbol.asyncDispose]() {
        await Deno.remove(path, { recursive: true });
        lock.close();
      },
    };
  }
}

async function lockIfThere(path: string): Promise<Deno.FsFile | undefined> {
  try {
    const lock = await Deno.open(path);
    // NFS cannot lock folders. No other process can then lock and remove it either.
    await lock.lock(true).catch(() => {});
    if ((await Deno.stat(path)).ino === (await lock.stat()).ino) return lock;
    lock.close();
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
  }
}

async function removeIfLeft(path: string, isUnlocked: boolean): Promise<void> {
  try {
    using folder = await Deno.open(path);
    const { mtime } = await folder.stat();
    // A time in the future comes from a clock that was ahead.
    if (isUnlocked && Math.abs(Date.now() - (mtime?.getTime() ?? 0)) < UNLOCKED_AGE_MS) return;
    if (folder.tryLockSync(true)) await Deno.remove(path, { recursive: true });
  } catch {
    // Somebody else is removing it.
  }
}
