import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { dropInherited, keepAll } from "./keep.ts";
import { besidePath } from "./listed.ts";
import { FIRST_BYTES, type Overwriting, SAVED_BYTES_MAX } from "./overwrite.ts";
import type { CopyLocation } from "./same.ts";
import type { CopyAttr } from "./side.ts";

/**
 * Receives the new contents beside a file that is too large to be saved, so that a failing source leaves it whole. False, with
 * the source unread, for any other file, or if the folder does not take a second file of that size.
 */
export async function replaceLarge(
  target: CopyLocation,
  old: CopyAttr,
  overwriting: Overwriting,
): Promise<boolean> {
  const { side, path } = target;
  const { source, size, isSparse, fill, keep, signal } = overwriting;
  if (old.size <= SAVED_BYTES_MAX || old.isView || size <= FIRST_BYTES || !overwriting.isRemote) return false;
  if (size > (await (side.freeBytes ?? side.diskFreeBytes)?.(path, signal) ?? Infinity)) return false;
  const staged = besidePath(path);
  // Without a file beside it, the caller writes in place, and reports a lasting error.
  const made = await side.create(staged, 0o600, signal).catch(() => undefined);
  if (!made) return false;
  await using stack = new AsyncDisposableStack();
  stack.defer(() => side.remove(staged).catch(() => {}));
  // A rename would part the file from its other names, and pass over its write protection.
  let mayRename = old.nlink <= 1 && (old.mode & 0o200) !== 0;
  {
    await using file = made;
    await fill(file, source);
    await using before = await side.file(path, false, signal);
    // As after a write in place, the file has a new time and is not setuid.
    const attr = { ...old, mode: old.mode & ~0o6000, mtime: (await file.attr(signal)).mtime };
    const onLost = () => void (mayRename = false);
    await dropInherited(file, signal).then(() => keepAll(file, before, attr, onLost, signal)).catch(onLost);
    if (mayRename) await keep(file);
  }
  signal?.throwIfAborted();
  if (mayRename && await side.rename(staged, path).then(() => true, () => false)) {
    stack.move();
    return true;
  }
  // Without the signal, as stopping now would tear the file.
  await using whole = await side.source(staged, size);
  await using file = await side.empty(path);
  // From here on, it is the only whole copy on this side.
  const removal = stack.move();
  await file.write(whole, { size, isSparse, onWritten() {} }).catch((thrown) => {
    const where = `${JSON.stringify(path)} is cut short, and ${JSON.stringify(staged)} has the new contents`;
    throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}: ${where}`);
  });
  await removal.disposeAsync();
  await keep(file);
  return true;
}
