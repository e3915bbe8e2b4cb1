/** Starts a module in a thread of its own. */
export function startWorker(module: URL | string, name: string): Worker {
  leaveRemovedDirectory();
  return new Worker(module, { type: "module", name });
}

/**
 * Deno starts neither a Worker nor itself in a working directory that was removed, and a node may run for months after
 * that. No relative path has a meaning there any more, so none is lost by leaving.
 */
export function leaveRemovedDirectory(): void {
  try {
    Deno.cwd();
  } catch {
    Deno.chdir("/");
  }
}

/** `self` in a Worker, with the types of the messages that it receives and sends. */
export interface WorkerScope<Received, Sent> {
  onmessage: ((event: MessageEvent<Received>) => void) | null;
  postMessage(message: Sent, transfer?: Transferable[]): void;
  close(): void;
}
