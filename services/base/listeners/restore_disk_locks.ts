import { type Engine, namesOf, O, type RequestContext, type U64 } from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";

const RETRY_MS = 1000;

/**
 * Takes the kernel's locks again for the holders from before a restart, so that the programs of this machine stay out of their files
 * in served folders. Resolves after the first try. A file that is not there yet is tried again while its locks are kept.
 */
export async function restoreDiskLocks(engine: Engine, call: RequestContext): Promise<void> {
  const files = engine.grace?.exposedFiles();
  if (!files?.size || call.signal.aborted) return;
  // After any error the lock still holds against other clients, and its holder looks for changes when it is back.
  await Promise.allSettled(files.entries().map(([file, path]) => restore(engine, file, path, call)));
  if (engine.grace!.exposedFiles().size === 0) return;
  void pause(RETRY_MS, call.signal).then(() => restoreDiskLocks(engine, call));
}

async function restore(
  { server, grace }: Engine,
  file: U64,
  path: string,
  call: RequestContext,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const hold = <T>(node: T): T => {
    server.hold?.(node);
    return stack.adopt(node, () => server.drop?.(node));
  };
  let node = hold(await server.attach("", call));
  for (const name of namesOf(path)) node = hold(await server.walk(node, name, call));
  // The name may be another file's by now.
  if (server.qid(node).path !== file) return;
  const handle = await server.open!(node, O.RDONLY, call);
  stack.defer(async () => void await server.close?.(node, handle, call));
  const outside = server.locks?.(node, handle)?.outside;
  if (outside) grace!.restoreOutside(file, outside);
}
